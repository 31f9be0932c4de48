// A hook with `only = "quorum"` on a non-voter, which learns about the voters only from lookups.
#include "tests/sim/hooks/hook_agents.h"
#include "tests/sim/voters.h"

namespace muster::sim {
namespace {

TEST_CASE("Hooks: a non-voter judges the quorum by an answer that is newer than the event") {
    constexpr HostId non_voter = 3;
    const bool returns = GENERATE(true, false);
    for (const std::uint64_t seed : seeds(5)) {
        INFO("seed " << seed << ", the first voter returns: " << returns);
        Sim sim{seed, musterds()};
        std::vector<Bytes> calls;
        HookAgents agents(sim, [&](HostId host, const std::string&,
                                   const std::vector<history::Change>& changes, Duration) {
            if (host == non_voter)
                calls.push_back(changes.front().subject);
            return true;
        });
        hooks::Spec spec;
        spec.name = "record";
        spec.on = *hooks::EventSet::parse("member-failed");
        spec.only = hooks::Spec::Only::Quorum;
        agents.configure({spec});
        Election election(sim, 4, 3);
        const HostId leader = election.elect();
        const Hosts followers = but(election.voters(), leader);
        sim.run_for(20s);

        sim.kill(followers[0]);
        sim.run_for(1min);
        election.ask(non_voter, election::QueryLeader{});  // this answer lacks that voter
        REQUIRE(calls == std::vector{sim.name(followers[0])});
        calls.clear();
        if (returns) {
            sim.set_seeds(followers[0], {leader});
            sim.boot(followers[0]);
            sim.run_for(30s);
        }
        sim.kill(followers[1]);
        sim.run_for(1min);
        CHECK(calls == (returns ? std::vector{sim.name(followers[1])} : std::vector<Bytes>()));
        CHECK(agents.is_idle(non_voter));
    }
}

}  // namespace
}  // namespace muster::sim
