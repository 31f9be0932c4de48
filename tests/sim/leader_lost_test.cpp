// Leadership when voters change address, and when a host loses contact with all voters.
// Schedule F20 is in docs/internals/election.md.
#include "tests/sim/voters.h"

namespace muster::sim {
namespace {

Options with_disks() {
    Options options = musterds();
    options.disks = true;
    return options;
}

// This voter never campaigns, so it only sends responses.
TEST_CASE("Leader: a voter with priority 0 is contacted at its new address") {
    for (const std::uint64_t seed : seeds(5)) {
        Sim sim{seed, with_disks()};
        const HostId witness = 2;
        Election election(sim, 3, 3, witness);
        const HostId first = election.elect();
        REQUIRE(first != witness);
        sim.run_for(10s);
        sim.kill(witness);
        sim.run_for(5s);
        sim.move(witness);
        sim.boot(witness);
        sim.run_for(1min);
        REQUIRE(sim.converged());
        sim.kill(but(but(election.voters(), witness), first).front());
        sim.run_for(1min);
        CHECK(election.leader() == first);
        election.check();
    }
}

TEST_CASE("Leader: a member that is cut off from all voters never leads (F20)") {
    const std::string then = GENERATE("is restarted", "forgets them");
    CAPTURE(then);
    Options options = with_disks();
    options.node.cluster.reconnect_timeout = 10min;
    Sim sim{3, options};
    Election election(sim, 4, 3);
    election.elect();
    sim.run_for(10s);
    sim.cut_off(3);
    REQUIRE(sim.run_until([&] { return sim.sees(3, 0, Status::Failed); }, 60s));
    if (then == "is restarted") {
        sim.run_for(1min);
        sim.kill(3);
        sim.boot(3);
    } else {
        REQUIRE(sim.run_until([&] { return sim.node(3).member_count() == 1; }, 20min));
    }
    sim.run_for(1min);
    const election::LeaderStatus view = election.view(3);
    CHECK(view.mode == election::Mode::Quorum);
    CHECK_FALSE(view.leader);
}

}  // namespace
}  // namespace muster::sim
