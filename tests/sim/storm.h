// A storm injects many concurrent faults, drawn from the seed, into a simulated cluster.
//
// Afterwards all faults end and paused processes resume. Dead hosts stay dead, except voters and
// seeds. agent/sim/invariants.h checks safety during the storm, and tests/sim/recovery_checker.h
// checks liveness after it.
//
// The ranges are those of TigerBeetle's simulator where they apply: minimum delays of 0 to 30 ms,
// mean delays of up to 100 ms, up to 30% loss and 50% duplication, links clogged for up to 5 s,
// three shapes of symmetric or one-way partition, process and machine crashes, restarts and pauses.
// The storm adds clock drift of up to 1%, clock jumps of up to a minute, suspended machines,
// running processes that neither send nor receive, flapping links and hosts, stalled streams,
// dropped large packets, congestion, and slow, full, failing or stuck disks. Each seed has its own
// mix and disables some faults, because a fault that is always present can mask bugs.
#pragma once

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "agent/sim/world.h"

namespace muster::sim {

struct StormOptions {
    std::size_t hosts = 6;
    Duration length = std::chrono::minutes(3);
    // Enables leaves, forced leaves and address changes. The cluster can then lose a member until
    // an operator joins it again.
    bool leaves = false;
    // Enables user events, queries and key changes.
    bool talk = false;
    // Members find each other through seeds, with no manual joins. Do not combine with `leaves`,
    // which moves the seeds.
    bool seeds = false;
    // The number of voters. Voters disable clock jumps, because leases are safe only under drift
    // (docs/internals/election.md).
    std::size_t voters = 0;
};

class Storm {
public:
    // REQUIRES: the world is empty, and outlives this.
    Storm(World& world, StormOptions storm_options);
    Storm(const Storm&) = delete;
    Storm& operator=(const Storm&) = delete;

    // Starts the hosts and injects faults for the length of the storm.
    void run();
    // Ends all faults.
    void stop_faults();
    // Joins to the first running host each member that has no peers or that no peer knows at its
    // address. Does nothing if there are seeds. Returns the number of members joined.
    std::size_t reunite();

private:
    using Action = void (Storm::*)();
    struct Choice {
        std::uint64_t weight;
        Action action;
    };

    void choose(unsigned weight, Action action, bool always = false);
    void act();
    void kill();
    void boot();
    void leave();
    void force_leave();
    void stop_or_go();
    void part();
    void block();
    void clog();
    void heal();
    void change_link();
    void congest();
    void change_tags();
    void slow_down();
    void sleep_or_wake();
    void jam_or_free();
    void set_clock();
    void come_and_go();
    void trouble_disk();
    void talk();
    void start(HostId host);

    std::vector<HostId> hosts(const std::function<bool(HostId)>& wanted) const;
    std::optional<HostId> pick(const std::function<bool(HostId)>& wanted);
    bool knows(HostId observer, HostId subject) const;

    World& world_;
    StormOptions options_;
    Random random_;
    std::vector<Choice> choices_;
    std::vector<std::pair<HostId, HostId>> clogged_;
    TimePoint flips_until_{};
    unsigned turn_ = 0;
};

}  // namespace muster::sim
