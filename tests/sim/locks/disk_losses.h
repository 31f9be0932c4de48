// DiskLosses reverts and wipes the disks of voters during a lock storm.
//
// A single voter loses its disk only while a majority of the others is current, and the storm must
// then stay safe. In some storms all voters lose theirs at once, which must be reported.
#pragma once

#include <cstdint>
#include <map>

#include "swim/base/random.h"
#include "tests/sim/locks/agents.h"
#include "tests/sim/locks/checker.h"

namespace muster::sim {

// Returns the election state that a voter's next process would load.
election::HardState state_on_disk(const World& world, HostId voter);

class DiskLosses {
public:
    // REQUIRES: the cluster has a leader.
    DiskLosses(Agents& agents, LockChecker& checker, Random random)
        : agents_(agents), world_(agents.world()), checker_(checker), random_(random) {}
    DiskLosses(const DiskLosses&) = delete;
    DiskLosses& operator=(const DiskLosses&) = delete;

    // Starts the losses of single voters. REQUIRES: nothing else changes the voters.
    void start();
    void stop() { stopped_ = true; }
    // Restarts all voters with empty disks.
    void wipe_all();

    std::uint64_t single_losses() const { return single_losses_; }

private:
    void next();
    bool has_current_majority_without(HostId lost) const;
    void restart_with(HostId voter, Disk::Records records);

    Agents& agents_;
    World& world_;
    LockChecker& checker_;
    Random random_;
    std::map<HostId, Disk::Records> snapshots_;
    std::uint64_t single_losses_ = 0;
    bool stopped_ = false;
};

}  // namespace muster::sim
