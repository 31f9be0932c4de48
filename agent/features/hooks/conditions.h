// The state of the cluster and of this agent that decides where a hook may run. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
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
    bool quorum = false;               // Quorum::is_claimed()
    bool quorum_is_doubted = false;    // it is claimed, but not Quorum::is_reached()
    bool quorum_may_be_stale = false;  // on a non-voter, which learns it from lookups
    bool has_fresh_leader = false;     // Quorum::has_fresh_leader()
    bool voters_seem_alive = false;    // the member list does not rule out a quorum
    bool majority = false;             // at least half of the known members are alive
    bool lacks_view = false;           // the opposite of has_view() in start_phase.h
    // The agent still looks for its cluster and remembers no member, so `majority` proves nothing.
    bool knows_no_cluster = false;
    // No member has responded recently, so `majority` may be stale. It will soon be clear.
    bool isolated = false;
    bool has_suspects = false;
    // Returns true if this member is live, or is only held out.
    std::function<bool(BytesView)> is_live = [](BytesView) { return true; };
    bool lacks_member_news = false;  // see Journal::lacks_member_news()
    bool is_starting = false;        // it has run for less than startup_period
    bool awaits_address = false;     // its host has no address yet
    bool is_leaving = false;
    bool journal_fails = false;
    std::vector<std::string> blocked_hooks = {};  // those that cannot be started as their `user`
    Line line = {};  // empty unless this agent has a hook with standbys
    // Returns the line in any case, which takes time. Call it only during the present input.
    std::function<Line()> find_line = [] { return Line(); };
    Duration uptime{};  // how long this agent has been a member
};

}  // namespace muster::hooks
