// Which failures make a node consider itself in a minority (agent/core/node/missing_members.h).
#include "tests/sim/sim.h"

namespace muster::sim {

namespace {

bool has_majority(const Sim& sim, HostId host) {
    const NodeStats stats = sim.node(host).stats();
    return stats.alive >= stats.absent;
}

void kill_worker(Sim& sim, HostId worker) {
    sim.kill(worker);
    REQUIRE(sim.run_until([&] { return sim.all_see(worker, Status::Failed); }, repair));
    CHECK(has_majority(sim, 0));
    sim.run_for(10s);
}

}  // namespace

TEST_CASE("MissingMembers: workers that are killed one at a time leave a majority") {
    Options options = lan();
    options.disks = true;
    Sim sim{GENERATE(from_range(seeds(3))), options};
    sim.start(9);
    for (HostId worker = 3; worker < 9; ++worker)
        kill_worker(sim, worker);
    CHECK(sim.node(0).stats().failed == 6);
    CHECK(sim.node(0).stats().absent == 1);

    sim.restart(0);
    sim.run_for(10s);
    CHECK(sim.node(0).stats().absent == 1);

    sim.cut_off(0);
    sim.run_for(2min);
    CHECK_FALSE(has_majority(sim, 0));
    CHECK(has_majority(sim, 1));
}

TEST_CASE(
    "MissingMembers: hosts that are replaced quickly leave a majority, also after a restart") {
    Options options = lan();
    options.disks = true;
    Sim sim{GENERATE(from_range(seeds(5))), options};
    const Duration pause = GENERATE(as<Duration>(), 2s, 4s);
    CAPTURE(pause.count());
    sim.start(3);
    sim.run_for(11s);
    for (HostId old = 1; old <= 6; ++old) {
        const HostId added = sim.add();
        sim.set_seeds(added, {0});
        sim.boot(added);
        sim.run_for(100ms);
        sim.kill(old);
        sim.run_for(pause);
    }
    sim.run_for(1min);
    for (const HostId host : {0U, 7U, 8U})
        CHECK(has_majority(sim, host));
    sim.restart(0);
    sim.run_for(20s);
    CHECK(has_majority(sim, 0));
}

TEST_CASE("MissingMembers: the small side of a partition stays a minority, also after a restart") {
    Options options = lan();
    options.disks = true;
    Sim sim{GENERATE(from_range(seeds(3))), options};
    const HostId small = GENERATE(1U, 2U, 4U);
    sim.start(9);
    Hosts sides[2];
    for (HostId host = 0; host < 9; ++host)
        sides[host < small ? 0 : 1].push_back(host);
    sim.partition(sides[0], sides[1]);
    sim.run_for(5min);
    sim.restart(0);
    sim.run_for(1min);
    for (const HostId host : sides[0])
        CHECK(sim.node(host).stats().absent == 9 - small);
    CHECK(has_majority(sim, 8));
}

TEST_CASE("MissingMembers: a host that joins the small side later replaces nobody") {
    Sim sim{GENERATE(from_range(seeds(3)))};
    sim.start(5);
    const HostId added = sim.add();
    sim.partition({0, added}, {1, 2, 3, 4});
    sim.run_for(1min);
    sim.set_seeds(added, {0});
    sim.boot(added);
    sim.run_for(1min);
    CHECK(sim.node(0).stats().absent == 4);
}

TEST_CASE("MissingMembers: after a failure, neither half of the other members has a majority") {
    Sim sim{GENERATE(from_range(seeds(3)))};
    sim.start(5);
    kill_worker(sim, 4);
    sim.partition({0, 1}, {2, 3});
    sim.run_for(3min);
    CHECK_FALSE(has_majority(sim, 0));
    CHECK_FALSE(has_majority(sim, 2));
}

}  // namespace muster::sim
