// Which voter wins after the leader has crashed, and how soon.
#include <algorithm>
#include <catch2/catch.hpp>

#include "tests/sim/election/storm.h"

namespace muster::election::sim {
namespace {

struct FailoverCase {
    const char* name;
    std::vector<std::uint8_t> priorities;  // the first voter leads and crashes
    std::size_t crashes = 1;               // the first this many voters crash together
};

const std::vector<FailoverCase> failover_cases = {
    {"equal priorities", {100, 100, 100}},
    {"the preferred voter crashes", {200, 100, 50}},
    {"the preferred voter survives", {100, 200, 50}},
    {"the others are equal", {200, 100, 100}},
    {"a witness", {100, 100, 0}},
    {"five equal priorities", {100, 100, 100, 100, 100}},
    {"five priorities", {250, 200, 150, 100, 50}},
    {"the two preferred voters crash", {250, 200, 150, 100, 50}, 2},
};

// A cluster that is led by its first voter.
struct Failover {
    Failover(const FailoverCase& wanted, std::uint64_t seed)
        : setup(wanted), world({.seed = seed}), invariants(world) {
        std::vector<HostId> members;
        for (const std::uint8_t priority : setup.priorities) {
            members.push_back(world.add_host());
            world[members.back()].config.priority = priority;
        }
        world.bootstrap(members, static_cast<std::uint8_t>(members.size()));
        for (const HostId member : members)
            world.boot(member);
        world.run_for(3s);
        REQUIRE(world.leader().has_value());
        Resignation resignation;
        resignation.target = world.on_disk(0).id;
        if (world.leader() != HostId{0}) {
            world.input(*world.leader(), [&](Election& election, TimePoint now, Output& out) {
                REQUIRE(election.resign(now, resignation, out));
            });
        }
        world.run_for(3s + world.random().below(Duration(1s)));
        REQUIRE(world.leader() == HostId{0});
    }

    // Returns the time from the crash until there is a new leader.
    Duration crash() {
        const Moment start = world.now();
        for (HostId host = 0; host < setup.crashes; ++host)
            world.crash(host);
        while (!world.leader() && world.step(start + 10s)) {
        }
        REQUIRE(world.leader().has_value());
        CHECK_THAT(invariants.broken(), Catch::Equals(std::vector<std::string>{}));
        return world.now() - start;
    }
    bool preferred_voter_leads() const {
        const auto survivors =
            setup.priorities.begin() + static_cast<std::ptrdiff_t>(setup.crashes);
        return setup.priorities[*world.leader()] ==
               *std::max_element(survivors, setup.priorities.end());
    }

    FailoverCase setup;
    World world;
    Invariants invariants;
};

TEST_CASE("Failover: the live voter with the highest priority wins") {
    const FailoverCase setup = GENERATE(from_range(failover_cases));
    for (const std::uint64_t seed : seeds(20)) {
        INFO(setup.name << ", " << replay(seed, "Failover: the live voter*"));
        Failover failover(setup, seed);
        failover.crash();
        CHECK(failover.preferred_voter_leads());
    }
}

TEST_CASE("Failover: the preferred voter wins although its promise ends first") {
    for (const std::uint64_t seed : seeds(20)) {
        INFO(replay(seed, "Failover: the preferred voter wins although*"));
        Failover failover({"", {200, 100, 50}}, seed);
        failover.world.network().blocked.insert({0, 1});
        failover.world.run_for(3 * renewal_interval(standard_timing.lease_ms));
        failover.crash();
        CHECK(failover.preferred_voter_leads());
    }
}

// Equal candidates can collide, so the bound is for the median. Run it with --success to see the
// figures.
TEST_CASE("Failover: it takes a promise and less than one spread, whatever the priorities") {
    const FailoverCase setup = GENERATE(from_range(failover_cases));
    const std::uint64_t first_seed = seeds(1).front();
    std::vector<Duration> times;
    std::size_t preferred = 0;
    while (times.size() < std::max<std::size_t>(seeds(1).size(), 20)) {
        Failover failover(setup, first_seed + times.size());
        times.push_back(failover.crash());
        preferred += failover.preferred_voter_leads() ? 1U : 0U;
    }
    std::ranges::sort(times);
    const auto median_ms = times[times.size() / 2] / 1ms;
    const auto p99_ms = times[times.size() * 99 / 100] / 1ms;
    CAPTURE(setup.name, times.size(), preferred, p99_ms);
    const Timing& timing = standard_timing;
    CHECK(median_ms < promise_ms(timing.lease_ms, timing.drift_ppm) + timing.spread_ms);
}

}  // namespace
}  // namespace muster::election::sim
