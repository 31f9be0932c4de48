// The state of the cluster and of this agent that decides where a hook may run. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "swim/base/bytes.h"
#include "swim/base/time.h"

namespace muster::hooks {

struct Timestamp {
    TimePoint monotonic;
    std::int64_t wall_ns = 0;  // Unix time
};

// The hosts that share the work of a hook with `only = "leader"`: the leader and its live standbys.
struct Line {
    Bytes leader = {};              // empty if none is known
    std::vector<Bytes> peers = {};  // sorted, and without this agent
    bool includes_self = false;
    Duration round_trip{};  // to the most distant member
};

struct Conditions {
    bool is_leader = false;
    bool leader_known = false;
    bool quorum = false;
    bool quorum_may_be_stale = false;  // on a non-voter, which learns it from lookups
    bool majority = false;             // at least half of the known members are alive
    // No member has responded recently, so `majority` may be stale. It will soon be clear.
    bool isolated = false;
    bool has_view = true;  // false while there are history::UnreachedMembers
    bool is_leaving = false;
    bool journal_fails = false;
    Line line = {};
    Duration uptime{};  // how long this agent has been a member
};

}  // namespace muster::hooks
