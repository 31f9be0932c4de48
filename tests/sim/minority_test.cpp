// A member that has lost most of its cluster finds that out quickly, and keeps its verdicts to
// itself (docs/internals/detection.md, "Sweeps").
#include "agent/sim/invariants.h"
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

using swim::Connectivity;

// A cluster in which the hosts below `few` can be cut off from the rest.
struct SplitCluster : Sim {
    SplitCluster(std::uint64_t seed, HostId few, HostId members) : Sim(seed), invariants(*this) {
        start(members);
        run_for(15s);
        for (HostId host = 0; host < members; ++host)
            (host < few ? minority : majority).push_back(host);
    }

    void cut() { partition(minority, majority); }
    Connectivity connectivity(HostId host) const { return node(host).stats().connectivity; }
    std::size_t alive_at(HostId host) const { return node(host).stats().alive; }
    // Counts the events of this kind that the observers have reported about the subjects.
    std::size_t reports(const Hosts& observers, const Hosts& subjects,
                        MemberEvent::Kind kind) const {
        std::size_t found = 0;
        for (const HostId observer : observers) {
            for (const ObservedEvent& observed : events(observer)) {
                for (const HostId subject : subjects) {
                    found +=
                        one_if(observed.event.kind == kind && observed.event.name == name(subject));
                }
            }
        }
        return found;
    }

    Invariants invariants;
    Hosts minority, majority;
};

TEST_CASE("Sweep: a minority of any size reports the rest, and the repair heals at once") {
    const auto [few, members] =
        GENERATE(table<HostId, HostId>({{2, 5}, {3, 7}, {2, 12}, {5, 12}, {3, 40}, {13, 40}}));
    const auto seed = GENERATE(from_range(seeds(2)));
    CAPTURE(few, members);
    SplitCluster sim(seed, few, members);
    sim.cut();
    sim.run_for(20s);
    for (const HostId host : sim.minority) {
        CHECK(sim.alive_at(host) == few);
        CHECK(sim.connectivity(host) == Connectivity::Minority);
    }
    sim.run_for(1min);
    CHECK(sim.connectivity(sim.minority.front()) == Connectivity::Minority);
    CHECK(sim.connectivity(sim.majority.front()) == Connectivity::Connected);
    CHECK(sim.reports(sim.minority, sim.minority, MemberEvent::Kind::Failed) == 0);
    sim.heal();
    sim.run_for(5s);
    for (HostId host = 0; host < members; ++host) {
        CHECK(sim.alive_at(host) == members);
        CHECK_FALSE(is_cut_off(sim.connectivity(host)));
    }
    CHECK(sim.invariants.broken().empty());
}

TEST_CASE("Sweep: a returning minority makes no member of the majority suspect another (S23)") {
    const Duration length = GENERATE(as<Duration>{}, 20s, 45s);
    const auto seed = GENERATE(from_range(seeds(2)));
    SplitCluster sim(seed, 6, 30);
    sim.cut();
    sim.run_for(length);
    sim.heal();
    sim.run_for(5s);
    CHECK(sim.alive_at(0) == 30);
    sim.run_for(40s);
    CHECK(sim.reports(sim.majority, sim.majority, MemberEvent::Kind::Suspect) == 0);
    for (const HostId host : sim.majority)
        CHECK(sim.node(host).stats().refutations == 0);
}

TEST_CASE("Sweep: probes and push/pulls from before a quick repair accuse no member (S23)") {
    const auto seed = GENERATE(from_range(seeds(40)));
    SplitCluster sim(seed, 2, 8);
    for (const HostId host : sim.minority) {
        sim.config(host).swim.push_pull_interval = 2s;
        sim.stop_for_restart(host);
        sim.boot(host);
        sim.join(host, sim.majority);
    }
    sim.run_for(15s);
    sim.cut();
    REQUIRE(sim.run_until([&] { return sim.alive_at(0) == 2 && sim.alive_at(1) == 2; }, 20s));
    sim.heal();
    sim.run_for(20s);
    CHECK(sim.alive_at(0) == 8);
    for (const HostId host : sim.majority)
        CHECK(sim.node(host).stats().refutations == 0);
}

TEST_CASE("Sweep: an isolated member waits for the maximum suspicion timeout") {
    const auto seed = GENERATE(from_range(seeds(3)));
    SplitCluster sim(seed, 1, 10);
    sim.cut();
    sim.run_for(20s);
    CHECK(sim.connectivity(0) == Connectivity::Isolated);
    CHECK(sim.node(0).stats().suspect == 9);
    SECTION("and then reports all members") {
        sim.run_for(10s);
        CHECK(sim.alive_at(0) == 1);
        CHECK(sim.connectivity(0) == Connectivity::Isolated);
    }
    SECTION("and withdraws its suspicions if they answer before then") {
        sim.heal();
        sim.run_for(2s);
        CHECK(sim.node(0).stats().suspect == 0);
        CHECK(sim.all_see(0, Status::Alive));
        sim.run_for(30s);
        CHECK(sim.reports(sim.minority, sim.majority, MemberEvent::Kind::Failed) == 0);
    }
}

TEST_CASE("Sweep: survivors are a minority until the others are removed") {
    const auto seed = GENERATE(from_range(seeds(2)));
    SplitCluster sim(seed, 3, 23);
    for (const HostId host : sim.majority)
        sim.kill(host);
    sim.run_for(20s);
    CHECK(sim.alive_at(0) == 3);
    CHECK(sim.connectivity(0) == Connectivity::Minority);
    for (const HostId host : sim.majority)
        sim.force_leave(0, sim.name(host), /*prune=*/false);
    sim.run_for(10s);
    CHECK(sim.connectivity(1) == Connectivity::Connected);
}

TEST_CASE("Sweep: a peer that still lists the lost members does not bring them back (S24)") {
    const auto seed = GENERATE(from_range(seeds(2)));
    SplitCluster sim(seed, 2, 30);
    // This peer never notices the cut by itself.
    sim.config(1).swim.sweep = false;
    sim.config(1).swim.probe_interval = 0s;
    sim.restart(1);
    sim.join(1, {0});
    sim.settle(repair);
    const std::size_t joins = sim.reports({0}, sim.majority, MemberEvent::Kind::Join);
    sim.cut();
    sim.run_for(3min);
    CHECK(sim.alive_at(0) == 2);
    CHECK(sim.reports({0}, sim.majority, MemberEvent::Kind::Join) == joins);
}

TEST_CASE("Sweep: a member whose UDP is blocked fails no member that answers over TCP") {
    const auto seed = GENERATE(from_range(seeds(2)));
    SplitCluster sim(seed, 1, 6);
    for (const HostId host : sim.majority) {
        sim.block(0, host, Traffic::Datagrams);
        sim.block(host, 0, Traffic::Datagrams);
    }
    sim.kill(5);
    sim.run_for(2min);
    CHECK(sim.node(0).stats().sweeps > 0);
    CHECK(sim.reports({0}, {1, 2, 3, 4}, MemberEvent::Kind::Suspect) == 0);
}

TEST_CASE("Sweep: one crash starts none") {
    const auto seed = GENERATE(from_range(seeds(2)));
    SplitCluster sim(seed, 1, GENERATE(as<HostId>{}, 3, 10));
    sim.kill(0);
    sim.run_for(1min);
    for (const HostId host : sim.majority)
        CHECK(sim.node(host).stats().sweeps == 0);
}

TEST_CASE("Sweep: a member that restarts while it is cut off reports that it is isolated") {
    SplitCluster sim(1, 1, 3);
    sim.cut();
    sim.stop_for_restart(0);
    sim.boot(0);
    sim.run_for(5s);
    CHECK(sim.connectivity(0) == Connectivity::Isolated);
}

}  // namespace
}  // namespace muster::sim
