// Push/pulls are few and spread out (docs/internals/detection.md, "Scheduling push/pulls").
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

TEST_CASE("Push/pulls: a restart needs one, unless a seed belongs to another group") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Options options = lan();
    options.node.swim.push_pull_interval = 0s;
    Sim sim{seed, options};
    sim.start(12);
    sim.run_for(15s);
    Hosts listed{0, 1, 2};
    const bool has_foreign_seed = GENERATE(false, true);
    if (has_foreign_seed) {
        listed.push_back(sim.add());
        sim.boot(listed.back());
    }
    sim.stop_for_restart(11);
    sim.set_seeds(11, listed);
    const std::uint64_t before = sim.traffic(11).streams_opened;
    sim.boot(11);
    sim.run_for(3s);
    CHECK(sim.traffic(11).streams_opened - before == 1 + one_if(has_foreign_seed));
    CHECK(sim.node(11).stats().alive == sim.size());
}

TEST_CASE("Push/pulls: the periodic ones stay spread out after a mass join") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(30);
    sim.run_for(45s);
    for (int window = 0; window < 10; ++window) {
        const std::uint64_t before = sim.total_traffic().streams_opened;
        sim.run_for(3s);
        CHECK(sim.total_traffic().streams_opened - before <= 11);
    }
}

TEST_CASE("Push/pulls: a member that returns to a large cluster needs few") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(40);
    sim.cut_off(0);
    sim.run_for(2min);
    const std::uint64_t before = sim.traffic(0).streams_opened;
    sim.heal();
    sim.run_for(3s);
    CHECK(sim.node(0).stats().alive == 40);
    CHECK(sim.traffic(0).streams_opened - before <= 3);
}

}  // namespace
}  // namespace muster::sim
