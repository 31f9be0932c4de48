#include "swim/suspect_notifier.h"

#include <algorithm>

#include "swim/wire/codec.h"

namespace muster::swim {

namespace {

// The limit on notifications per probe_timeout for suspicions reported by others. Packet loss alone
// rarely causes this many suspects. In a mass failure, many other members notify each suspect.
constexpr std::size_t max_notifications_per_window = 32;
// Those notifications back off to at most one per four windows. Ten members can each send one per
// window without flooding the suspect, so a small cluster does not back off.
constexpr unsigned max_backoff = 4;
constexpr std::size_t members_per_backoff = 10;

}  // namespace

SuspectNotifier::SuspectNotifier(const Config& config, MemberTable& table, Sender& sender,
                                 Pinger& pinger, const Slowdown& slowdown, Random& random)
    : config_(config),
      table_(table),
      sender_(sender),
      pinger_(pinger),
      slowdown_(slowdown),
      random_(random) {}

void SuspectNotifier::start(TimePoint now, const Member& member, Output& out) {
    member.suspicion->is_local = true;
    notify(now, member, out);
}

void SuspectNotifier::notify(TimePoint now, const Member& member, Output& out) {
    Suspicion& suspicion = *member.suspicion;
    const Duration window = slowdown_.scale(config_.probe_timeout);
    if (suspicion.is_local) {
        // The ack carries the refutation back, also from a Serf agent.
        pinger_.ping_suspect(now, pinger_.next_sequence(), member, out);
        suspicion.notify_at = now + window;
    } else {
        send_suspect(member, out);
        // Repeats make up for lost packets. Without loss they would only flood a paused member.
        const bool is_lossy = pinger_.loss_rate().is_high() && !slowdown_.expects_late_acks(now);
        const auto limit =
            static_cast<unsigned>(is_lossy ? 1 : table_.size() / members_per_backoff);
        suspicion.backoff = std::clamp(std::min(2 * suspicion.backoff, limit), 1U, max_backoff);
        suspicion.notify_at = window_end_ + window * (suspicion.backoff - 1);
    }
    table_.update_deadlines(member);
    if (!config_.correct_stale || !suspicion.is_overdue(now))
        return;
    const auto is_peer = [this](const Member& other) {
        return other.state == State::Alive && other.name != config_.name;
    };
    table_.choose(1, random_, is_peer, chosen_);
    if (!chosen_.empty())
        request_verdict(member, chosen_.front()->endpoint, out);
}

void SuspectNotifier::send_suspect(const Member& member, Output& out) {
    suspect_.clear();
    encode(Suspect{member.incarnation, member.name, config_.name}, suspect_);
    const BytesView parts[] = {suspect_};
    sender_.send(member.endpoint, parts, Sender::Fill::Bare, member.understands_crc(), out);
}

void SuspectNotifier::request_verdict(const Member& member, const Endpoint& peer, Output& out) {
    pinger_.ping_indirectly(pinger_.next_sequence(), member.name, member.endpoint, peer,
                            /*nack=*/false, Sender::Fill::Bare, out);
}

void SuspectNotifier::tick(TimePoint now, Output& out) {
    if (now < next_deadline())
        return;
    waiting_.clear();
    for (const Member* const member : table_.suspects()) {
        if (now < member->suspicion->notify_at)
            continue;
        if (member->suspicion->is_local)
            notify(now, *member, out);
        else
            waiting_.push_back(member);
    }
    if (waiting_.empty())
        return;
    if (now >= window_end_) {
        window_end_ = now + slowdown_.scale(config_.probe_timeout);
        window_budget_ = max_notifications_per_window / slowdown_.factor();
    }
    const std::size_t count = std::min(window_budget_, waiting_.size());
    const auto end = waiting_.begin() + static_cast<std::ptrdiff_t>(count);
    std::ranges::partial_sort(waiting_, end, [](const Member* a, const Member* b) {
        return a->suspicion->notify_at < b->suspicion->notify_at;
    });
    std::for_each(waiting_.begin(), end, [&](const Member* member) { notify(now, *member, out); });
    window_budget_ -= count;
}

TimePoint SuspectNotifier::next_deadline() const {
    const MemberTable::Deadlines& due = table_.deadlines();
    return std::min(due.notify_local, window_budget_ == 0 ? std::max(due.notify_remote, window_end_)
                                                          : due.notify_remote);
}

}  // namespace muster::swim
