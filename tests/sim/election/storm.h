// An election storm injects many concurrent faults, drawn from a seed.
//
// The ranges are TigerBeetle's: loss up to 30%, duplication up to 50%, clogged links, symmetric and
// one-way partitions, crashes, pauses longer than the lease, slow, stuck and failing disks, and
// drift up to the bound. Half of all elections and proposals get a fault within a round trip,
// because untargeted faults find no bugs (docs/internals/election.md, "Testing").
#pragma once

#include "tests/sim/election/invariants.h"

namespace muster::election::sim {

struct StormOptions {
    std::size_t voters = 3;
    std::size_t spares = 0;
    Duration length = 60s;
    WorldOptions world;
    bool instant = false;  // no network or disk latency, which isolates the effect of drift
    bool transfers = true;
    bool changes = false;       // change the voter set
    bool wipes = false;         // erase data directories
    bool beyond_drift = false;  // let clocks exceed the drift bound
};

// These draw the options from the seed. The second also changes the voter set continually.
StormOptions random_options(std::uint64_t seed);
StormOptions voter_change_options(std::uint64_t seed);

class Storm {
public:
    explicit Storm(StormOptions options);

    // Injects faults for the length of the storm.
    void run();
    // Ends all faults. Every host then runs with a working disk.
    void stop_faults();
    // Returns whether a leader is elected within the bound of I9. Call after stop_faults().
    bool leader_in_time();

    World& world() { return world_; }
    Invariants& invariants() { return invariants_; }
    std::uint64_t changes_done() const { return changes_done_; }
    // How often the most-used `--once` key was granted.
    unsigned most_runs_of_one_key() const;
    std::size_t keys_run() const { return once_ran_.size(); }

private:
    using Action = void (Storm::*)();
    struct Choice {
        unsigned weight;
        Action action;
    };
    void act();
    void aim(HostId host);

    void crash();
    void boot();
    void pause_or_resume();
    void split();
    void cut_one_way();
    void clog();
    void heal();
    void change_network();
    void change_disk();
    void change_clock();
    void give_up();
    void change_voters();
    void wipe();
    void use_once();
    void change_annex();
    const Record* greatest_record() const;
    bool can_lose_a_disk() const;

    std::optional<HostId> pick(const std::function<bool(HostId)>& wanted);

    StormOptions options_;
    World world_;
    Invariants invariants_;
    Random random_;
    std::vector<Choice> choices_;
    bool raging_ = false;
    std::map<HostId, Key> seen_;
    std::uint64_t changes_done_ = 0;
    RequestId next_request_ = 1;
    std::map<RequestId, std::uint64_t> once_asked_;
    std::map<std::uint64_t, unsigned> once_ran_;
};

// Returns the seeds for a test. MUSTER_SIM_SEEDS=N overrides their number, and MUSTER_SIM_SEED=N
// selects a single one.
std::vector<std::uint64_t> seeds(unsigned ordinarily);
// Returns the command that replays one seed of one test.
std::string replay(std::uint64_t seed, const std::string& test);

}  // namespace muster::election::sim
