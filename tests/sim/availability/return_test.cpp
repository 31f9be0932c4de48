// Agents that restart, move or are replaced in small clusters with default settings.
#include "tests/sim/availability/small_cluster.h"
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

TEST_CASE("outages: planned restarts are never a crash loop") {
    Sim sim{GENERATE(from_range(seeds(2))), SmallCluster::options()};
    const Duration downtime = GENERATE(300ms, 10'000ms);
    SmallCluster cluster(sim, 4);
    for (int i = 0; i < 12; ++i) {
        cluster.stop_for_restart(3);
        sim.run_for(downtime);
        sim.boot(3);
        sim.run_for(3s);
        REQUIRE(cluster.is_whole());
    }
}

TEST_CASE("outages: hosts that all return at new addresses form their cluster within 5 s") {
    Sim sim{GENERATE(from_range(seeds(3))), SmallCluster::options()};
    const std::size_t size = GENERATE(2U, 4U, 8U);
    const Duration gap = GENERATE(0ms, 100ms, 3000ms);
    const bool seeds_last = GENERATE(false, true);
    CAPTURE(size, gap / 1ms, seeds_last);
    SmallCluster cluster(sim, size);
    for (const HostId host : cluster.hosts())
        sim.crash(host);
    cluster.renumber();
    for (const HostId host : cluster.hosts()) {
        sim.run_for(gap);
        sim.boot(seeds_last ? cluster.hosts().back() - host : host);
    }
    sim.run_for(5s);
    CHECK(cluster.is_whole());
}

TEST_CASE("outages: an agent with a taken name exits only if the name's owner is alive") {
    Sim sim{GENERATE(from_range(seeds(3))), SmallCluster::options()};
    const std::string owner = GENERATE("crashed", "alive", "unreachable");
    CAPTURE(owner);
    const SmallCluster cluster(sim, 4);
    const HostId added = sim.add();
    sim.config(added).swim.name = sim.name(3);
    sim.set_seeds(added, {0});
    if (owner == "crashed")
        sim.kill(3);
    else if (owner == "unreachable")
        sim.partition({3}, {added});
    sim.boot(added);
    sim.run_for(owner == "alive" ? 5s : owner == "crashed" ? 60s : 180s);
    CHECK(sim.running(added) == (owner == "crashed"));
    CHECK(sim.sees(0, 3, Status::Alive));
    CHECK(sim.sees(0, 3).endpoint == sim.endpoint(owner == "crashed" ? added : 3));
}

TEST_CASE("outages: a prune reaches a member that was down") {
    Sim sim{GENERATE(from_range(seeds(3))), SmallCluster::options()};
    SmallCluster cluster(sim, GENERATE(3U, 10U));
    const Duration downtime = GENERATE(3s, 600s);
    sim.kill(2);
    sim.run_for(20s);
    cluster.leave(1);
    sim.force_leave(0, sim.name(2), /*prune=*/true);
    sim.run_for(downtime);
    sim.boot(1);
    REQUIRE(sim.sees(1, 2, Status::Failed));
    sim.run_for(5s);
    CHECK(sim.all_see(2, Status::None));

    sim.boot(2);  // the name can still be used again
    sim.run_for(1min);
    CHECK(cluster.is_whole());
}

}  // namespace
}  // namespace muster::sim
