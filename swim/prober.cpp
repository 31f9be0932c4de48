#include "swim/prober.h"

#include <algorithm>

#include "swim/wire/codec.h"
#include "swim/wire/stream.h"

namespace muster::swim {

namespace {

// The limit on pings by name in flight. The layer above normally has at most ten.
constexpr std::size_t max_named_pings = 64;

}  // namespace

Prober::Prober(const Config& config, MemberTable& table, Membership& membership, Sender& sender,
               Awareness& awareness, SuspectNotifier& notifier, Random& random,
               SequenceNumbers& sequences)
    : config_(config),
      table_(table),
      membership_(membership),
      sender_(sender),
      awareness_(awareness),
      notifier_(notifier),
      random_(random),
      sequences_(sequences),
      schedule_(config, table) {}

void Prober::start(TimePoint now) {
    if (config_.probe_interval > Duration::zero())
        next_tick_ = now + random_.below(config_.probe_interval);
}

// At the end of the probe list, reaps members that have been dead or left for long, and reshuffles.
void Prober::wrap_list(TimePoint now) {
    if (index_ < table_.size())
        return;
    const auto reaped = table_.reap(now - config_.gossip_to_the_dead_time, config_.name);
    if (!reaped.empty())
        sender_.set_member_population(table_.size());
    table_.shuffle(random_);
    index_ = 0;
}

// Returns the next live member in list order (section 8.2), or null if there is none.
Member* Prober::next_target(TimePoint now) {
    const std::size_t n = table_.size();
    for (std::size_t visited = 0; visited < n; ++visited) {
        wrap_list(now);
        Member& candidate = *table_.entries()[index_++];
        if (candidate.is_live() && candidate.name != config_.name)
            return &candidate;
    }
    return nullptr;
}

// Returns how long to wait for a direct ack before sending indirect pings. This is ten times the
// target's last round-trip time, but at least a tenth of the interval to tolerate short pauses. For
// a target that has never acked, the slowest recent round trip is used. A target whose last ack was
// late gets the full probe_timeout, or it would be late every time.
Duration Prober::direct_timeout(const Member& target) const {
    const Duration round_trip = target.last_heard.round_trip().value_or(slowest_);
    if (!config_.measured_timeout || round_trip == Duration::zero() || awareness_.score() > 0 ||
        target.missed_direct_ack) {
        return config_.probe_timeout;
    }
    return std::min(std::max(round_trip * 10, config_.probe_interval / 10), config_.probe_timeout);
}

void Prober::begin(TimePoint now, Member* target, Output& out) {
    if (target == nullptr)
        return;
    ++counts_.begun;
    Probe& probe = probes_.emplace_back();
    probe.sequence = sequences_.next_sequence();
    probe.name.swap(spare_name_);
    probe.name = target->name;
    probe.endpoint = target->endpoint;
    probe.incarnation = target->incarnation;
    probe.versions = target->versions;
    probe.sent = now;
    const Duration direct = direct_timeout(*target);
    probe.relays_at = now + direct;
    // A shorter direct timeout leaves the time for the indirect pings unchanged.
    probe.expires =
        now + awareness_.scale(config_.probe_interval) - (config_.probe_timeout - direct);

    encode_ping(probe.sequence, target->name, sender_.recent().offer(now));
    if (target->state == State::Alive || !config_.buddy_system) {
        const BytesView parts[] = {message_};
        sender_.send(target->endpoint, parts, Sender::Fill::Piggyback, /*crc=*/false, out);
        return;
    }
    // Lifeguard's buddy system: send the suspicion with the ping, so the target can refute at once.
    message2_.clear();
    encode(Suspect{target->incarnation, target->name, config_.name}, message2_);
    const BytesView parts[] = {message_, message2_};
    sender_.send(target->endpoint, parts, Sender::Fill::Bare, target->understands_crc(), out);
}

void Prober::encode_ping(std::uint32_t sequence, BytesView node, BytesView have) {
    const Endpoint& self = membership_.local_endpoint();
    message_.clear();
    encode(Ping{sequence, node, {self.ip(), self.port(), config_.name}, have}, message_);
}

void Prober::send_indirect_pings(TimePoint now, Probe& probe, Output& out) {
    probe.relayed = true;
    table_.choose(
        config_.indirect_checks, random_,
        [&](const Member& member) {
            return member.state == State::Alive && member.name != config_.name &&
                   member.name != probe.name;
        },
        chosen_);
    const Endpoint& self = membership_.local_endpoint();
    for (const Member* relay : chosen_) {
        const bool nack = relay->versions.protocol_max >= version_with_nack;
        probe.expected_nacks += nack ? 1U : 0U;
        message_.clear();
        encode(IndirectPing{probe.sequence,
                            probe.endpoint.ip(),
                            probe.endpoint.port(),
                            probe.name,
                            nack,
                            {self.ip(), self.port(), config_.name}},
               message_);
        const BytesView parts[] = {message_};
        sender_.send(relay->endpoint, parts, Sender::Fill::Piggyback, /*crc=*/false, out);
    }
    if (config_.stream_pings && probe.versions.protocol_max >= version_with_stream_ping)
        ping_stream(now, probe, out);
}

void Prober::ping_stream(TimePoint now, Probe& probe, Output& out) {
    encode_ping(probe.sequence, probe.name, sender_.recent().offer(now));
    StreamOpen open;
    open.id = sequences_.next_stream();
    open.to = probe.endpoint;
    open.deadline = probe.expires;
    open.kind = MessageType::Ping;
    if (config_.compression)
        compress_stream(message_, open.bytes);
    else
        open.bytes = message_;
    probe.stream = open.id;
    out.opens.push_back(std::move(open));
}

BytesView Prober::target_of(std::uint32_t sequence) const {
    for (const Probe& probe : probes_)
        if (probe.sequence == sequence)
            return probe.name;
    return {};
}

bool Prober::ack(TimePoint now, const Ack& ack, Output& out) {
    const auto probe = std::find_if(probes_.begin(), probes_.end(), [&](const Probe& candidate) {
        return candidate.sequence == ack.sequence;
    });
    if (probe != probes_.end()) {
        // An ack counts until the probe has failed, even past its deadline, because a stalled agent
        // drains its socket before it runs timers. Relayed acks look like direct ones, so only an
        // ack that arrives before the indirect pings are sent measures a round trip.
        if (!probe->relayed) {
            out.round_trips.push_back(
                {now - probe->sent, out.bytes.size(), probe->name.size(), ack.payload.size()});
            out.bytes += probe->name;
            out.bytes += ack.payload;
        }
        note_ack(now, *probe, /*streamed=*/false);
        succeed(now, probe, out);
        return true;
    }
    const auto named = std::find_if(named_.begin(), named_.end(), [&](const NamedPing& ping) {
        return ping.sequence == ack.sequence;
    });
    if (named == named_.end())
        return false;
    out.pings.push_back({std::move(named->name), named->endpoint, /*answered=*/true});
    named_.erase(named);
    return true;
}

void Prober::nack(const Nack& nack) {
    for (Probe& probe : probes_)
        if (nack.sequence == probe.sequence && probe.nacks < probe.expected_nacks)
            ++probe.nacks;
}

Prober::Probes::iterator Prober::probe_of(StreamId id) {
    return std::find_if(probes_.begin(), probes_.end(),
                        [&](const Probe& probe) { return probe.stream == id; });
}

bool Prober::stream_ack(TimePoint now, StreamId id, std::uint32_t sequence, Output& out) {
    const auto probe = probe_of(id);
    if (probe == probes_.end())
        return false;
    probe->stream.reset();
    if (sequence == probe->sequence) {
        note_ack(now, *probe, /*streamed=*/true);
        succeed(now, probe, out);
    }
    return true;
}

bool Prober::stream_failed(StreamId id) {
    const auto probe = probe_of(id);
    if (probe == probes_.end())
        return false;
    probe->stream.reset();
    return true;
}

void Prober::note_ack(TimePoint now, const Probe& probe, bool streamed) {
    Member* const member = table_.find(probe.name);
    LastHeard discarded;
    LastHeard& last_heard = member != nullptr ? member->last_heard : discarded;
    if (member != nullptr) {
        member->unverified = false;
        member->missed_direct_ack = streamed || probe.relayed;
    }
    if (streamed) {
        ++counts_.streamed;
        last_heard.streamed(now);
    } else if (probe.relayed) {
        ++counts_.relayed;
        last_heard.relayed(now);
    } else {
        counts_.note_direct(now - probe.sent);
        last_heard.direct(now, now - probe.sent);
        slowest_ = std::max(now - probe.sent, slowest_ * 7 / 8);
    }
}

void Prober::succeed(TimePoint now, Probes::iterator probe, Output& out) {
    spare_name_.swap(probe->name);
    probes_.erase(probe);
    has_verdict_ = true;
    unanswered_.clear();
    awareness_.apply(-1);
    run_deferred_tick(now, out);
}

void Prober::fail(TimePoint now, Probes::iterator probe, Output& out) {
    const Probe failed = std::move(*probe);
    probes_.erase(probe);
    has_verdict_ = true;
    if (now < grace_until_) {
        ++counts_.forgiven;
    } else {
        ++counts_.failed;
        if (!may_be_isolated() &&
            std::find(unanswered_.begin(), unanswered_.end(), failed.name) == unanswered_.end()) {
            unanswered_.push_back(failed.name);
        }
        awareness_.apply(
            failed.expected_nacks > 0 ? static_cast<int>(failed.expected_nacks - failed.nacks) : 1);
        if (Member* member = table_.find(failed.name)) {
            member->missed_direct_ack = true;
            suspect(now, *member, failed.incarnation, out);
        }
    }
    run_deferred_tick(now, out);
}

void Prober::suspect(TimePoint now, Member& member, std::uint32_t incarnation, Output& out) {
    const State before = member.state;
    membership_.suspect(now, {incarnation, member.name, config_.name}, {Origin::Kind::OwnProbe, {}},
                        out);
    if (!config_.accuse_first || before != State::Alive || member.state != State::Suspect)
        return;
    // Notify the suspect first. If it is alive, its refutation overtakes the suspicion.
    notifier_.start(now, member, out);
}

// Runs the tick that was deferred while a probe was in flight, if any.
void Prober::run_deferred_tick(TimePoint now, Output& out) {
    if (tick_deferred_) {
        tick_deferred_ = false;
        begin(now, next_target(now), out);
    }
}

void Prober::ping_by_name(TimePoint now, BytesView name, const Endpoint& endpoint, Output& out) {
    if (named_.size() >= max_named_pings) {
        out.pings.push_back({Bytes(name), endpoint, /*answered=*/false});
        return;
    }
    const std::uint32_t sequence = sequences_.next_sequence();
    named_.push_back({sequence, Bytes(name), endpoint, now + config_.interval()});
    encode_ping(sequence, name);
    const BytesView parts[] = {message_};
    sender_.send(endpoint, parts, Sender::Fill::Bare, /*crc=*/false, out);
}

void Prober::abandon_probes(TimePoint until) {
    counts_.forgiven += probes_.size();
    probes_.clear();
    tick_deferred_ = false;
    has_verdict_ = false;
    grace_until_ = until;
}

void Prober::refresh_schedule(TimePoint now) {
    if (in_slots_ && schedule_.stale())
        next_tick_ = schedule_.next(now, awareness_.score()).value_or(next_tick_);
}

void Prober::start_next_probe(TimePoint now, Output& out) {
    if (table_.size() <= 1)
        awareness_.apply(-1);  // no peer is left whose ack could lower the score
    if (in_slots_) {
        next_target(now);  // keep advancing the list, so that it is still reaped and shuffled
        begin(now, schedule_.target(now, awareness_.score()), out);
    } else if (!probes_.empty()) {
        tick_deferred_ = true;
    } else {
        begin(now, next_target(now), out);
    }
    const std::optional<TimePoint> slot = schedule_.next(now, awareness_.score());
    in_slots_ = slot.has_value();
    if (in_slots_) {
        next_tick_ = *slot;
        return;
    }
    // Drop missed ticks instead of catching up.
    const auto missed = (now - next_tick_) / config_.probe_interval;
    next_tick_ += (missed + 1) * config_.probe_interval;
}

void Prober::tick(TimePoint now, Output& out) {
    for (Probe& probe : probes_)
        if (!probe.relayed && now >= probe.relays_at)
            send_indirect_pings(now, probe, out);
    const auto expired = [now](const Probe& probe) { return now >= probe.expires; };
    for (auto probe = std::find_if(probes_.begin(), probes_.end(), expired); probe != probes_.end();
         probe = std::find_if(probes_.begin(), probes_.end(), expired)) {
        fail(now, probe, out);
    }
    if (now >= next_tick_)
        start_next_probe(now, out);
    std::erase_if(named_, [&](NamedPing& ping) {
        if (now < ping.expires)
            return false;
        out.pings.push_back({std::move(ping.name), ping.endpoint, /*answered=*/false});
        return true;
    });
}

TimePoint Prober::next_deadline() const {
    // While a tick is deferred, further ticks would be dropped, so do not wake up for them.
    TimePoint next = tick_deferred_ ? never : next_tick_;
    for (const Probe& probe : probes_) {
        next = std::min(next,
                        probe.relayed ? probe.expires : std::min(probe.relays_at, probe.expires));
    }
    for (const NamedPing& ping : named_)
        next = std::min(next, ping.expires);
    return next;
}

}  // namespace muster::swim
