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
    Duration in_all{};
};

class Leadership {
public:
    // The first `voters` hosts are the voters. REQUIRES: `world` does not run after this object is
    // destroyed.
    Leadership(World& world, std::size_t voters);
    Leadership(const Leadership&) = delete;
    Leadership& operator=(const Leadership&) = delete;

    // Resets the measurement. The current leader does not count as a change.
    void begin();
    bool is_there() const { return leader().has_value(); }
    const LeaderTimes& times() const { return times_; }

private:
    std::optional<HostId> leader() const;
    void look();

    World& world_;
    LeaderTimes times_;
    std::optional<HostId> last_;  // the current or most recent leader
    Duration without_{};          // time since there was last a leader
};

}  // namespace muster::sim
