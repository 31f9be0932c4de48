// LeaderMonitor measures how long a simulated cluster is without a leader. It polls every voter 100
// times per second. A voter that is paused, dead or without a lease does not count as leader. It
// only observes the world.
#pragma once

#include <cstddef>

#include "agent/sim/world.h"

namespace muster::sim {

struct LeaderTimes {
    std::size_t voters = 0;   // 0 if elections are disabled; the other fields are then unused
    std::size_t changes = 0;  // number of times a different host became leader
    Duration longest{};       // the longest single period without a leader
    Duration total{};
};

class LeaderMonitor {
public:
    // The first `voters` hosts are the voters. REQUIRES: `world` does not run after this object is
    // destroyed.
    LeaderMonitor(World& world, std::size_t voters);
    LeaderMonitor(const LeaderMonitor&) = delete;
    LeaderMonitor& operator=(const LeaderMonitor&) = delete;

    // Resets the measurement. The current leader does not count as a change.
    void begin();
    bool has_leader() const { return leader().has_value(); }
    const LeaderTimes& times() const { return times_; }

private:
    std::optional<HostId> leader() const;
    void sample();

    World& world_;
    LeaderTimes times_;
    std::optional<HostId> last_;  // the current or most recent leader
    Duration current_gap_{};      // time since there was last a leader
};

}  // namespace muster::sim
