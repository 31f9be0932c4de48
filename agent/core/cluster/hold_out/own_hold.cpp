#include "agent/core/cluster/hold_out/own_hold.h"

#include <algorithm>
#include <utility>

namespace muster::cluster {
namespace {

// Long enough for a member that loses most of its packets to receive another copy.
constexpr Duration notice_lifetime = std::chrono::seconds(30);
constexpr Duration release_grace = std::chrono::seconds(1);

}  // namespace

void OwnHoldTracker::receive(TimePoint now, const HoldNotice& notice, const Members& members) {
    if (notice.remaining == Duration::zero()) {
        notices_.erase(Bytes(notice.watcher));
    } else if (now >= ignore_until_ && notice.watcher != notice.member &&
               members.find(notice.watcher) != nullptr &&
               is_watcher(members, notice.member, notice.watcher)) {
        notices_[Bytes(notice.watcher)] = {notice.reason, now + notice.remaining,
                                           now + std::min(notice.remaining, notice_lifetime)};
    }
}

void OwnHoldTracker::release(TimePoint now) {
    notices_.clear();
    ignore_until_ = now + release_grace;
}

bool OwnHoldTracker::update(TimePoint now, BytesView self, const Members& members) {
    std::erase_if(notices_, [now](const auto& entry) { return entry.second.expires <= now; });
    OwnHold next;
    for (const auto& [watcher, notice] : notices_) {
        next.watchers.push_back(watcher);
        next.reason = std::max(next.reason, notice.reason);
        next.until = std::max(next.until, notice.until);
    }
    // In a small cluster this agent votes too, against the hold. Otherwise one side of a healed
    // partition could make the other half of the cluster give up its keys.
    const std::size_t watchers = std::max(count_watchers(members, self), notices_.size());
    const std::size_t voters = watchers + (watchers < max_watchers ? 1 : 0);
    const bool was_held = hold_.has_value();
    hold_ = 2 * notices_.size() > voters ? std::optional(std::move(next)) : std::nullopt;
    return hold_.has_value() != was_held;
}

TimePoint OwnHoldTracker::next_deadline() const {
    TimePoint next = never;
    for (const auto& [watcher, notice] : notices_)
        next = std::min(next, notice.expires);
    return next;
}

}  // namespace muster::cluster
