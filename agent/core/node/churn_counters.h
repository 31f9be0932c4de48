// ChurnCounters counts member events for the node's stats, including how often failed members
// return and flap. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <set>

#include "agent/core/cluster/membership/events.h"
#include "swim/base/bytes.h"
#include "swim/base/time.h"

namespace muster {

class ChurnCounters {
public:
    void count(TimePoint now, const MemberEvent& event);

    // Returns the number of events, indexed by MemberEvent::Kind.
    const std::array<std::uint64_t, member_event_kinds>& changes() const { return changes_; }
    // Returns the number of joins by members that had failed during this run.
    std::uint64_t returned() const { return returned_; }
    // Returns how many of those came within 15 minutes of the same member's previous return.
    std::uint64_t flapped() const { return flapped_; }

private:
    std::array<std::uint64_t, member_event_kinds> changes_{};
    std::uint64_t returned_ = 0;
    std::uint64_t flapped_ = 0;
    std::set<Bytes, std::less<>> failed_;  // excludes members restored as failed from the snapshot
    std::map<Bytes, TimePoint, std::less<>> last_return_;  // until the member leaves or is reaped
};

}  // namespace muster
