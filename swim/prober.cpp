// Section numbers refer to docs/protocol/memberlist.md. Schedule S23 is in
// docs/internals/detection.md.
#include "swim/prober.h"

#include <algorithm>

namespace muster::swim {

namespace {

// The limit on pings by name in flight. The layer above normally has at most ten.
constexpr std::size_t max_named_pings = 64;
// The largest cluster in which a node may probe all members at once.
constexpr std::size_t max_probed_at_once = 16;

}  // namespace

Prober::Prober(const Config& config, MemberTable& table, Membership& membership, Sender& sender,
               Pinger& pinger, Awareness& awareness, const Slowdown& slowdown,
               SuspectNotifier& notifier, Sweep& sweep, Random& random)
    : config_(config),
      table_(table),
      membership_(membership),
      sender_(sender),
      pinger_(pinger),
      awareness_(awareness),
      slowdown_(slowdown),
      notifier_(notifier),
      sweep_(sweep),
      random_(random),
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

// Returns how many slots pass unused after each probe.
unsigned Prober::skipped_slots() const {
    return std::max(awareness_.score(), slowdown_.factor() - 1);
}

// Returns how long to wait for a direct ack before sending indirect pings. This is ten times the
// target's last round-trip time plus the recent jitter, but at least a tenth of the interval to
// tolerate short pauses. For a target that has never acked, the slowest recent round trip is used.
// A target whose last ack was late gets the full probe_timeout, or it would be late every time.
Duration Prober::direct_timeout(const Member& target) const {
    const Duration round_trip = target.last_heard.round_trip().value_or(slowest_);
    if (!config_.measured_timeout || round_trip == Duration::zero() || skipped_slots() > 0 ||
        target.missed_direct_ack) {
        return slowdown_.scale(config_.probe_timeout);
    }
    return std::min(std::max((round_trip + jitter_) * 10, config_.probe_interval / 10),
                    config_.probe_timeout);
}

void Prober::begin(TimePoint now, Member* target, Output& out) {
    if (target == nullptr)
        return;
    ++counts_.begun;
    Probe& probe = probes_.emplace_back();
    probe.sequence = pinger_.next_sequence();
    probe.name.swap(spare_name_);
    probe.name = target->name;
    probe.endpoint = target->endpoint;
    probe.incarnation = target->incarnation;
    probe.versions = target->versions;
    probe.sent = now;
    const Duration direct = direct_timeout(*target);
    probe.relays_at = now + direct;
    // A shorter direct timeout leaves the time for the indirect pings unchanged.
    const Duration length =
        std::max(awareness_.scale(config_.probe_interval), slowdown_.scale(config_.probe_interval));
    probe.expires = now + length - (slowdown_.scale(config_.probe_timeout) - direct);
    if (config_.measured_timeout && target->path.is_slow(now))
        probe.expires = std::max(probe.expires, now + 2 * target->path.round_trip());

    const BytesView have = sender_.recent().offer(now);
    // Lifeguard's buddy system: send the suspicion with the ping, so the target can refute at once.
    if (target->state == State::Suspect && !target->silent && config_.buddy_system) {
        pinger_.ping_suspect(now, probe.sequence, *target, out, have);
    } else {
        pinger_.ping(now, probe.sequence, target->name, target->endpoint, out,
                     Sender::Fill::Piggyback, have);
    }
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
    for (const Member* relay : chosen_) {
        const bool nack = relay->versions.protocol_max >= version_with_nack;
        probe.expected_nacks += nack ? 1U : 0U;
        pinger_.ping_indirectly(probe.sequence, probe.name, probe.endpoint, relay->endpoint, nack,
                                Sender::Fill::Piggyback, out);
    }
    if (pinger_.can_use_stream(probe.versions)) {
        probe.stream = pinger_.ping_stream(probe.sequence, probe.name, probe.endpoint,
                                           sender_.recent().offer(now), probe.expires, out);
    }
    // The way around a cut takes two round trips, and this node can measure only the first.
    const Member* target = table_.find(probe.name);
    if (config_.measured_timeout && !chosen_.empty() && target != nullptr &&
        target->state == State::Alive && target->path.keeps_missing()) {
        probe.expires += config_.interval();
    }
}

BytesView Prober::target_of(std::uint32_t sequence) const {
    for (const Probe& probe : probes_)
        if (probe.sequence == sequence)
            return probe.name;
    return {};
}

bool Prober::ack(TimePoint now, const Ack& ack, Output& out) {
    const auto probe = std::ranges::find(probes_, ack.sequence, &Probe::sequence);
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
        note_ack(now, *probe, /*streamed=*/false, out);
        succeed(now, probe, out);
        return true;
    }
    std::erase_if(overdue_, [now](const NamedPing& ping) { return now >= ping.expires; });
    for (std::vector<NamedPing>* pings : {&named_, &overdue_}) {
        const auto named = std::ranges::find(*pings, ack.sequence, &NamedPing::sequence);
        if (named == pings->end())
            continue;
        out.pings.push_back({std::move(named->name), named->endpoint, /*answered=*/true});
        pings->erase(named);
        // A host that resumes after a pause acks all of its queued pings. One result is enough.
        std::erase_if(overdue_, [&](const NamedPing& ping) {
            return ping.endpoint == out.pings.back().peer;
        });
        return true;
    }
    return false;
}

void Prober::nack(const Nack& nack) {
    for (Probe& probe : probes_)
        if (nack.sequence == probe.sequence && probe.nacks < probe.expected_nacks)
            ++probe.nacks;
}

Prober::Probes::iterator Prober::probe_of(StreamId id) {
    return std::ranges::find(probes_, id, &Probe::stream);
}

bool Prober::stream_ack(TimePoint now, StreamId id, std::uint32_t sequence, Output& out) {
    const auto probe = probe_of(id);
    if (probe == probes_.end())
        return false;
    probe->stream.reset();
    if (sequence == probe->sequence) {
        note_ack(now, *probe, /*streamed=*/true, out);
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

void Prober::note_ack(TimePoint now, const Probe& probe, bool streamed, Output& out) {
    Member* const member = table_.find(probe.name);
    LastHeard discarded;
    LastHeard& last_heard = member != nullptr ? member->last_heard : discarded;
    if (member != nullptr) {
        membership_.note_answer(now, *member, out);
        member->missed_direct_ack = streamed || probe.relayed;
        if (member->missed_direct_ack)
            member->path.note_miss(now);
        else
            member->path.note_ack(now, now - probe.sent, /*is_late=*/false);
    }
    pinger_.loss_rate().note_answer(!streamed && !probe.relayed);
    const Duration change = now - probe.sent - last_heard.round_trip().value_or(now - probe.sent);
    jitter_ = std::max(std::min(change, config_.probe_timeout), jitter_ * 7 / 8);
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
    awareness_.apply(-1);
    run_deferred_tick(now, out);
}

void Prober::fail(TimePoint now, Probes::iterator probe, Output& out) {
    const Probe failed = std::move(*probe);
    probes_.erase(probe);
    has_verdict_ = true;
    Member* const member = table_.find(failed.name);
    // A member that returns from a cut keeps its incarnation, so the suspicion would count (S23).
    const bool has_returned =
        member != nullptr && member->state == State::Alive && member->state_change > failed.sent;
    if (now < grace_until_) {
        ++counts_.forgiven;
    } else if (has_returned) {
        ++counts_.failed;
    } else {
        ++counts_.failed;
        // Relays are chosen at random, so if most of them are silent, most members may be.
        if (2 * failed.nacks <= failed.expected_nacks && !slowdown_.expects_late_acks(now))
            sweep_.start(now);
        awareness_.apply(
            failed.expected_nacks > 0 ? static_cast<int>(failed.expected_nacks - failed.nacks) : 1);
        if (member != nullptr) {
            member->missed_direct_ack = true;
            member->path.note_miss(now);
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
    const std::uint32_t sequence = pinger_.next_sequence();
    named_.push_back({sequence, Bytes(name), endpoint, now + slowdown_.scale(config_.interval())});
    pinger_.ping(now, sequence, name, endpoint, out);
}

void Prober::stretch_probes() {
    for (Probe& probe : probes_)
        probe.expires = std::max(probe.expires, probe.sent + slowdown_.scale(config_.interval()));
}

void Prober::abandon_probes(TimePoint until) {
    counts_.forgiven += probes_.size();
    probes_.clear();
    tick_deferred_ = false;
    has_verdict_ = false;
    grace_until_ = until;
}

void Prober::make_up_probes(TimePoint now, Output& out) {
    if (!in_slots_ || table_.live() > max_probed_at_once)
        return;
    for (const auto& member : table_.entries()) {
        if (member->is_live() && member->name != config_.name) {
            begin(now, member.get(), out);
            probes_.back().expires = now + slowdown_.scale(config_.interval());
        }
    }
}

void Prober::probe_after_outage(TimePoint now, Output& out) {
    if (!in_slots_ || table_.live() > max_probed_at_once)
        return;
    awareness_.reset();  // the outage explains the missing nacks
    for (const auto& member : table_.entries()) {
        if (member->is_live() && member->name != config_.name &&
            (member->suspicion == nullptr || member->suspicion->would_confirm(config_.name))) {
            begin(now, member.get(), out);
        }
    }
}

void Prober::refresh_schedule(TimePoint now) {
    if (in_slots_ && schedule_.stale())
        next_tick_ = schedule_.next(now, skipped_slots()).value_or(next_tick_);
}

void Prober::start_next_probe(TimePoint now, Output& out) {
    if (table_.size() <= 1)
        awareness_.apply(-1);  // no peer is left whose ack could lower the score
    if (in_slots_) {
        next_target(now);  // keep advancing the list, so that it is still reaped and shuffled
        begin(now, schedule_.target(now, skipped_slots()), out);
    } else if (!probes_.empty()) {
        tick_deferred_ = true;
    } else {
        begin(now, next_target(now), out);
    }
    const std::optional<TimePoint> slot = schedule_.next(now, skipped_slots());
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
    for (auto probe = std::ranges::find_if(probes_, expired); probe != probes_.end();
         probe = std::ranges::find_if(probes_, expired)) {
        fail(now, probe, out);
    }
    if (now >= next_tick_)
        start_next_probe(now, out);
    std::erase_if(named_, [&](NamedPing& ping) {
        if (now < ping.expires)
            return false;
        if (overdue_.size() >= max_named_pings)
            overdue_.erase(overdue_.begin());
        overdue_.push_back({ping.sequence, ping.name, ping.endpoint, now + config_.tcp_timeout});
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
