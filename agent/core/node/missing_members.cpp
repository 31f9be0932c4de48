#include "agent/core/node/missing_members.h"

#include <algorithm>
#include <functional>
#include <vector>

namespace muster {

void MissingMembers::restore(TimePoint now, std::optional<TimePoint> settled_before) {
    // The wall clock may have been set back.
    if (settled_before)
        settled_before_ = std::min(*settled_before, now);
}

void MissingMembers::observe(TimePoint now, const std::vector<MemberEvent>& events) {
    using Kind = MemberEvent::Kind;
    constexpr std::size_t max_arrivals = 64;
    const auto is_join = [](const MemberEvent& each) { return each.kind == Kind::Join; };
    // Members that appear together are no new hosts, but a cluster that this node has just found.
    const bool has_one_join = std::ranges::count_if(events, is_join) == 1;
    for (const MemberEvent& event : events) {
        if (event.kind == Kind::Suspect) {
            suspected_at_[event.name] = now;
        } else if (const auto suspected = suspected_at_.extract(event.name);
                   suspected && event.kind == Kind::Failed) {
            match_replacement(event.name, suspected.mapped() - probe_interval_);
        } else if (is_join(event) && has_one_join && event.from == cluster::Status::None) {
            arrivals_.emplace_back(now, event.name);
            if (arrivals_.size() > max_arrivals)
                arrivals_.pop_front();
        }
    }
}

void MissingMembers::match_replacement(const Bytes& failed, TimePoint silent_since) {
    const auto arrival = std::ranges::find_if(arrivals_, [&](const auto& each) {
        return each.first > silent_since && each.second != failed &&
               each.second != swim_.self().name;
    });
    if (arrival != arrivals_.end()) {
        arrivals_.erase(arrival);
        replaced_.insert(failed);
    }
}

void MissingMembers::invalidate() {
    settled_.reset();
    std::erase_if(replaced_,
                  [this](const Bytes& name) { return !cluster_.reconnect_list().contains(name); });
}

bool MissingMembers::tick(TimePoint now) {
    if (now < next_check_)
        return false;
    // SWIM's count would already lack a member whose failure has not reached the reconnect list.
    const cluster::Members& members = cluster_.members();
    const std::size_t live =
        members.count(cluster::Status::Alive) + members.count(cluster::Status::Leaving);
    // A check reads every member, so it runs only eight times in a round of probes.
    next_check_ = now + probe_interval_ * static_cast<Duration::rep>(live) / 8;
    const std::size_t unsettled = failures_since(settled_before_);
    if (unsettled == 0)
        return false;
    // This node and half of the members, rounded down, are a majority.
    const std::optional<TimePoint> confirmed = acked_since((live + unsettled) / 2);
    if (!confirmed || failures_since(confirmed) >= unsettled)
        return false;
    settled_before_ = confirmed;
    invalidate();
    return true;
}

std::size_t MissingMembers::count_failed() const {
    const std::size_t listed = cluster_.reconnect_list().size();
    if (!settled_) {
        settled_ =
            settled_before_ || !replaced_.empty() ? listed - failures_since(settled_before_) : 0;
    }
    const std::size_t settled = std::min(*settled_, listed);
    const cluster::Members& members = cluster_.members();
    // The member table and the reconnect list each keep failed members for a time of their own.
    const std::size_t failed = std::max(listed, members.count(cluster::Status::Failed));
    return failed - settled + std::min<std::size_t>(settled, 1);
}

std::size_t MissingMembers::failures_since(std::optional<TimePoint> time) const {
    std::size_t failures = 0;
    cluster_.reconnect_list().for_each(
        [&](const Bytes& name, const Endpoint& /*endpoint*/, TimePoint failed) {
            failures += (!time || failed >= *time) && !replaced_.contains(name) ? 1U : 0U;
        });
    return failures;
}

std::optional<TimePoint> MissingMembers::acked_since(std::size_t peers) const {
    std::vector<TimePoint> times;
    for (const auto& member : swim_.table().entries()) {
        const swim::LastHeard& acks = member->last_heard;
        const auto last = std::max({acks.direct(), acks.relayed(), acks.streamed()});
        if (last && member->is_live())
            times.push_back(*last);
    }
    if (peers == 0 || times.size() < peers)
        return std::nullopt;
    const auto oldest = times.begin() + static_cast<std::ptrdiff_t>(peers - 1);
    std::ranges::nth_element(times, oldest, std::greater<>());
    return *oldest;
}

}  // namespace muster
