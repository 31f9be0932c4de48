// PartitionDetector reports when fewer than half of the known members are alive, and when at least
// half are again. This indicates that the agent is cut off or the cluster is partitioned.
//
//     missing: 2 * alive < known          back: 2 * alive >= known
//
// It reports nothing until a newly started agent has had time to find the other members. Pure.
#pragma once

#include <optional>

#include "agent/features/events/reachability.h"
#include "swim/base/time.h"

namespace muster::diagnostics {

class PartitionDetector {
public:
    // Enables detection from `start` on.
    void enable_at(TimePoint start) { enabled_at_ = start; }
    // Returns `reachability` if it has crossed the threshold in either direction, otherwise
    // nullopt.
    std::optional<events::Reachability> check(TimePoint now,
                                              const events::Reachability& reachability);
    // Returns since when fewer than half are alive. nullopt if at least half are, or if detection
    // is not enabled yet.
    const std::optional<TimePoint>& since() const { return since_; }

private:
    TimePoint enabled_at_ = never;
    std::optional<TimePoint> since_;
};

}  // namespace muster::diagnostics
