// How long a rehearsed cluster was without a leader. Asks each voter a hundred times a second
// whether it leads: a voter that is stopped, dead or without its lease does not. Changes nothing.
#pragma once

#include <cstddef>

#include "agent/sim/world.h"

namespace muster::sim {

struct LeaderTimes {
    std::size_t voters = 0;   // 0: nobody is to lead, and the rest tells nothing
    std::size_t changes = 0;  // how often somebody else led than before
    Duration longest{};       // without a leader, at one time
    Duration in_all{};
};

class Leadership {
public:
    // The first `voters` hosts vote. REQUIRES: the world outlives no call of this.
    Leadership(World& world, std::size_t voters);
    Leadership(const Leadership&) = delete;
    Leadership& operator=(const Leadership&) = delete;

    // What came before does not count; who leads now is no change.
    void begin();
    bool is_there() const { return leader().has_value(); }
    const LeaderTimes& times() const { return times_; }

private:
    std::optional<HostId> leader() const;
    void look();

    World& world_;
    LeaderTimes times_;
    std::optional<HostId> last_;  // who led, now or last
    Duration without_{};          // since somebody did
};

}  // namespace muster::sim
