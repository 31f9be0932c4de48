// StatusTimes knows since when a member has had its status, in the cases where the node's own time
// differs from the history's. The node's time restarts with the agent, and ignores suspicions.
// Pure.
#pragma once

#include <map>
#include <optional>

#include "agent/features/history/member_snapshot.h"

namespace muster::history {

class StatusTimes {
public:
    // Takes over the times of the members in `recorded`. Call it when the agent starts. `wall_ns`
    // is the Unix time at `now`. For `has_rebooted`, see mark_boot().
    void restore(TimePoint now, std::int64_t wall_ns, const MemberSnapshot& recorded,
                 bool has_rebooted);
    void observe(TimePoint now, const MemberEvent& event);
    // Call when the history records the failure of an unreached member, which has no event.
    void observe_inferred_failure(TimePoint now, const Bytes& member);
    // Returns when the member entered `state`, or nullopt if the node's time applies.
    std::optional<TimePoint> since(BytesView member, MemberState state) const;

private:
    struct Entry {
        MemberState state;
        TimePoint since;
    };
    std::map<Bytes, Entry, std::less<>> entries_;
    TimePoint startup_end_{};  // the history records a member that is not back by then as failed
};

}  // namespace muster::history
