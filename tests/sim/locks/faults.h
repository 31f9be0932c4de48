// LockFaults injects the faults of a lock storm: crashes, pauses, partitions, loss, duplication,
// delay, slow disks, clocks at the drift bound, wrong wall clocks, planned changes of leader,
// changes of the voters, voters without mirrors and a recovery. Each fault ends by itself after a
// few seconds.
//
// Faults at random times rarely hit the few milliseconds that matter. Some are therefore aimed at a
// leader that has just been elected, has just resigned or is writing its record.
#pragma once

#include <optional>
#include <set>

#include "swim/base/random.h"
#include "tests/sim/locks/agents.h"
#include "tests/sim/locks/checker.h"

namespace muster::sim {

class LockFaults {
public:
    // Starts the faults, with `drift` as the bound on the clocks.
    LockFaults(Agents& agents, LockChecker& checker, Random random, DriftPpb drift);
    LockFaults(const LockFaults&) = delete;
    LockFaults& operator=(const LockFaults&) = delete;

    // Ends all faults, and starts every host that is not lost for good.
    void stop();
    bool is_lost(HostId host) const { return lost_.contains(host); }
    bool recovers() const { return !lost_.empty(); }
    // Returns true if these faults change the set of voters.
    bool changes_voters() const { return changes_voters_ || loses_majority_; }

    bool drops_mirror_messages() const { return unmirrored_chance_ > 0; }

private:
    void next();
    void aim(HostId host, const Effects& effects);
    bool intercept(const SentDatagram& sent);
    HostId any_host() { return static_cast<HostId>(random_.below(world_.size())); }
    HostId victim();
    // Runs `undo` after a random time of up to `longest`, unless the faults have stopped.
    void later(Duration longest, std::function<void()> undo);

    void strike(HostId host);
    void kill(HostId host);
    void revive(HostId host);
    void partition();
    void change_network();
    void change_disk();
    void change_clock(HostId host);
    void hand_over();
    void change_voters();
    void enable_annex();
    void lose_majority();
    void recover(HostId survivor);

    Agents& agents_;
    World& world_;
    LockChecker& checker_;
    Random random_;
    const DriftPpb drift_;
    const Link calm_link_;
    Duration interval_;         // the longest time between two faults
    double aim_chance_;         // per election, resignation or write
    double planned_share_;      // of the faults that are planned changes of leader
    double unmirrored_chance_;  // that a voter loses all mirror messages in a run
    bool changes_voters_ = false;
    bool loses_majority_ = false;
    double late_chance_ = 0;       // that a copy of a lock message arrives seconds later
    std::optional<HostId> muted_;  // sends and receives no lock messages
    bool muted_sends_ = false;     // it only receives none
    std::set<HostId> lost_;
    bool stopped_ = false;
};

}  // namespace muster::sim
