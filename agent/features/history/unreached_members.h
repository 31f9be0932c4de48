// UnreachedMembers holds the members that the history has as live, but about which a restarted
// agent has no news yet. Pure.
//
// The member list shows them as failed, and reaching one causes no event. A hook that read the list
// meanwhile would never learn that it was wrong. So hooks and watches that follow the members wait
// until none is left, or until the start-up period ends and the rest are recorded as failed.
#pragma once

#include <vector>

#include "agent/features/history/change.h"
#include "agent/features/history/member_snapshot.h"

namespace muster::history {

class UnreachedMembers {
public:
    UnreachedMembers() = default;
    // `recorded` is the history's member list at the start.
    explicit UnreachedMembers(const MemberSnapshot& recorded);

    // Call with each change of this run, from its Kind::Start on, before member_rows().
    void observe(const Change& change);
    // Returns the failures that a comparison with `current` records for these members.
    std::vector<Change> failures(const MemberSnapshot& current) const;
    // Call when the history is compared with the whole member list.
    void clear() { members_.clear(); }
    bool empty() const { return members_.empty(); }

private:
    Bytes self_;
    MemberSnapshot members_;
};

}  // namespace muster::history
