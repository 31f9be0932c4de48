#include "swim/suspect_notifier.h"

#include <algorithm>

#include "swim/formulas.h"
#include "swim/wire/codec.h"

namespace muster::swim {

namespace {

// The limit on notifications per probe_timeout for suspicions reported by others. Packet loss alone
// rarely causes this many suspects. In a mass failure, many other members notify each suspect.
constexpr std::size_t max_notifications_per_window = 32;

}  // namespace

SuspectNotifier::SuspectNotifier(const Config& config, MemberTable& table,
                                 const Membership& membership, Sender& sender, Random& random,
                                 SequenceNumbers& sequences)
    : config_(config),
      table_(table),
      membership_(membership),
      sender_(sender),
      random_(random),
      sequences_(sequences) {}

void SuspectNotifier::start(TimePoint now, const Member& member, Output& out) {
    member.suspicion->is_local = true;
    notify(now, member, out);
}

void SuspectNotifier::notify(TimePoint now, const Member& member, Output& out) {
    const Endpoint& self = membership_.local_endpoint();
    ping_.clear();
    encode(Ping{sequences_.next_sequence(), member.name, {self.ip(), self.port(), config_.name}},
           ping_);
    suspect_.clear();
    encode(Suspect{member.incarnation, member.name, config_.name}, suspect_);
    const BytesView parts[] = {ping_, suspect_};
    sender_.send(member.endpoint, parts, Sender::Fill::Bare, member.understands_crc(), out);
    Suspicion& suspicion = *member.suspicion;
    suspicion.notify_at = suspicion.is_local ? now + config_.probe_timeout : window_end_;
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

void SuspectNotifier::request_verdict(const Member& member, const Endpoint& peer, Output& out) {
    const Endpoint& self = membership_.local_endpoint();
    ping_.clear();
    encode(IndirectPing{sequences_.next_sequence(),
                        member.endpoint.ip(),
                        member.endpoint.port(),
                        member.name,
                        /*nack=*/false,
                        {self.ip(), self.port(), config_.name}},
           ping_);
    const BytesView parts[] = {ping_};
    sender_.send(peer, parts, Sender::Fill::Bare, /*crc=*/false, out);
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
        window_end_ = now + config_.probe_timeout;
        window_budget_ = max_notifications_per_window;
    }
    const std::size_t count = std::min(window_budget_, waiting_.size());
    const auto end = waiting_.begin() + static_cast<std::ptrdiff_t>(count);
    std::partial_sort(waiting_.begin(), end, waiting_.end(), [](const Member* a, const Member* b) {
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
