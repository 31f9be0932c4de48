// New voters that start while the old ones are down (docs/internals/election.md, F31).
#include <algorithm>

#include "tests/sim/locks/cluster.h"
#include "tests/sim/locks/disk_losses.h"

namespace muster::sim {
namespace {

const Hosts non_voters{3, 4, 5};

void stop_voters(LockCluster& c, Duration outage) {
    for (HostId voter = 0; voter < c.agents.voters(); ++voter)
        c.sim.kill(voter);
    c.sim.run_for(outage);
}

// Starts as many new candidates as the cluster has voters.
Hosts start_new_voters(LockCluster& c) {
    Hosts added;
    while (added.size() < c.agents.voters()) {
        added.push_back(c.sim.add());
        election::Config& config = c.sim.config(added.back()).election->config;
        config.candidate = true;
        config.expect = static_cast<std::uint8_t>(c.agents.voters());
        c.sim.set_seeds(added.back(), non_voters);
        c.sim.boot(added.back());
    }
    return added;
}

bool any_has_record(const LockCluster& c, const Hosts& hosts) {
    return std::ranges::any_of(hosts,
                               [&](HostId host) { return c.agents.record(host) != nullptr; });
}

TEST_CASE("New voters: they wait for voters that are down, and then follow them (F31)") {
    LockCluster c(GENERATE(from_range(seeds(1))), GENERATE(std::size_t{1}, std::size_t{3}));
    const election::ClusterId cluster = c.agents.record(0)->cluster;
    stop_voters(c, GENERATE(as<Duration>(), 3s, 1min));
    const Hosts added = start_new_voters(c);
    c.sim.run_for(1min);
    REQUIRE_FALSE(any_has_record(c, added));

    for (HostId member = 0; member < LockCluster::members; ++member)
        c.isolate(member);
    c.sim.run_for(10min);
    REQUIRE_FALSE(any_has_record(c, added));

    for (HostId member = 0; member < LockCluster::members; ++member) {
        c.reconnect(member);
        if (!c.sim.running(member))
            c.sim.boot(member);
    }
    c.await([&] { return c.agents.leader() && c.sim.converged(); }, repair);
    c.sim.run_for(1min);
    for (const HostId host : added)
        CHECK(c.sim.leader(host).cluster == cluster);
}

TEST_CASE("New voters: members that have restarted since still list the old ones (F31)") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    stop_voters(c, 1min);
    for (const HostId member : non_voters) {
        c.sim.stop_for_restart(member);
        c.sim.boot(member);
    }
    const Hosts added = start_new_voters(c);
    c.sim.run_for(2min);
    CHECK_FALSE(any_has_record(c, added));
}

Options with_disks() {
    Options options = LockCluster::with_election();
    options.disks = true;
    return options;
}

HostId start_host(Sim& sim, const Hosts& seeds, bool is_voter = false) {
    const HostId host = sim.add();
    sim.config(host).election->config.candidate = is_voter;
    sim.config(host).election->config.expect = is_voter ? 1 : 0;
    sim.set_seeds(host, seeds);
    sim.boot(host);
    return host;
}

TEST_CASE("New voters: the wait survives a restart while the lister is down, and ends (F31)") {
    enum class End { ListerPruned, ListerDropped, VoterPruned };
    const End end = GENERATE(End::ListerPruned, End::ListerDropped, End::VoterPruned);
    const bool crashes = GENERATE(false, true);
    CAPTURE(end, crashes);
    Sim sim(GENERATE(from_range(seeds(1))), with_disks());
    const HostId old = start_host(sim, {}, /*is_voter=*/true);
    const HostId lister = start_host(sim, {old});
    sim.run_for(1min);
    sim.kill(old);
    sim.run_for(1min);
    start_host(sim, {lister});
    const HostId voter = start_host(sim, {lister}, /*is_voter=*/true);
    sim.run_for(1min);
    sim.kill(lister);
    for (int restart = 0; restart < 2; ++restart) {
        sim.run_for(1min);
        crashes ? sim.kill(voter) : sim.stop_for_restart(voter);
        sim.boot(voter);
    }
    sim.run_for(2min);
    REQUIRE(sim.leader(voter).missing == std::vector<Bytes>{sim.name(old)});

    if (end == End::ListerPruned) {
        sim.force_leave(voter, sim.name(lister), /*prune=*/true);
    } else if (end == End::ListerDropped) {
        sim.run_for(25h);
    } else {
        sim.boot(lister);
        sim.run_for(2min);
        REQUIRE_FALSE(sim.leader(voter).self);
        sim.force_leave(lister, sim.name(old), /*prune=*/true);
    }
    REQUIRE(sim.run_until([&] { return sim.leader(voter).self; }, repair));
    sim.stop_for_restart(voter);
    CHECK(sim.stored_snapshot(voter).absent_voters.empty());
}

TEST_CASE("New voters: a first bootstrap does not wait for a failed member after a restart") {
    Sim sim(GENERATE(from_range(seeds(1))), with_disks());
    const HostId first = start_host(sim, {});
    const HostId failed = start_host(sim, {first});
    sim.run_for(1min);
    const HostId voter = start_host(sim, {first}, /*is_voter=*/true);
    sim.run_for(2s);
    REQUIRE_FALSE(sim.leader(voter).self);
    sim.kill(failed);
    sim.restart(voter);
    CHECK(sim.run_until([&] { return sim.leader(voter).self; }, 30s));
}

void make_candidate(LockCluster& c, HostId host) {
    c.sim.stop_for_restart(host);
    c.sim.config(host).election->config.candidate = true;
    c.sim.config(host).election->config.expect = 1;
    c.sim.boot(host);
    c.sim.run_for(1min);
}

TEST_CASE("New voters: wiped voters and a spare of their earlier set all name its reset (F31)") {
    constexpr HostId spare = 1;
    LockCluster c(GENERATE(from_range(seeds(1))), 1);
    make_candidate(c, spare);
    REQUIRE(c.agents.record(spare) != nullptr);
    CHECK_FALSE(c.sim.leader(spare).awaiting_earlier_set);
    c.sim.kill(spare);
    c.sim.run_for(1min);
    DiskLosses(c.agents, c.checker, Random(1)).wipe_all();
    c.sim.run_for(1min);
    CHECK_THAT(c.sim.leader(0).reason,
               Catch::Contains("or spares") && Catch::Contains("--prune " + c.sim.name(spare)));

    c.sim.boot(spare);
    c.sim.run_for(1min);
    for (const HostId host : {HostId{0}, spare}) {
        const election::LeaderStatus status = c.sim.leader(host);
        CHECK(status.awaiting_earlier_set);
        CHECK_THAT(status.reason,
                   Catch::Contains("`muster leader reset`") && !Catch::Contains("--prune"));
    }
    c.sim.leader_request(spare, election::Reset{});
    c.await([&] { return c.agents.leader().has_value(); }, repair);
}

TEST_CASE("New voters: a spare is not told to reset while its voter is merely down (F31)") {
    LockCluster c(GENERATE(from_range(seeds(1))), 1);
    make_candidate(c, 1);
    stop_voters(c, 1min);
    CHECK_FALSE(c.sim.leader(1).awaiting_earlier_set);
    CHECK_THAT(c.sim.leader(1).reason, !Catch::Contains("reset"));
}

TEST_CASE("New voters: one that knew the old voters says to prune them, which works (F31)") {
    LockCluster c(GENERATE(from_range(seeds(1))), 1);
    stop_voters(c, 1min);
    make_candidate(c, 1);
    const election::LeaderStatus status = c.sim.leader(1);
    CHECK(status.awaiting_earlier_set);
    CHECK_THAT(status.reason,
               Catch::Contains("`muster force-leave --prune " + c.sim.name(0) + "`") &&
                   !Catch::Contains("reset"));
    CHECK_FALSE(c.sim.leader(2).awaiting_earlier_set);
    c.checker.on_voters_wiped();
    c.sim.force_leave(1, c.sim.name(0), /*prune=*/true);
    c.await([&] { return c.sim.leader(1).self; }, repair);
}

TEST_CASE("New voters: each names the old ones, and they bootstrap once all are pruned (F31)") {
    LockCluster c(GENERATE(from_range(seeds(1))), GENERATE(std::size_t{1}, std::size_t{3}));
    stop_voters(c, 1min);
    const Hosts added = start_new_voters(c);
    c.checker.on_voters_wiped();
    for (HostId voter = 0; voter < c.agents.voters(); ++voter) {
        c.sim.run_for(1min);
        for (const HostId host : added) {
            const election::LeaderStatus status = c.sim.leader(host);
            REQUIRE(status.missing.size() == c.agents.voters() - voter);
            CHECK_THAT(status.reason,
                       Catch::Contains(c.sim.name(voter)) && Catch::Contains("--prune"));
        }
        c.sim.force_leave(3, c.sim.name(voter), /*prune=*/true);
    }
    c.await([&] { return any_has_record(c, added); }, repair);
}

TEST_CASE("New voters: they do not wait for voters that no member lists any more (F31)") {
    LockCluster c(GENERATE(from_range(seeds(1))), 1);
    stop_voters(c, 25h);
    const Hosts added = start_new_voters(c);
    c.checker.on_voters_wiped();
    c.await([&] { return any_has_record(c, added); }, 1min);
}

TEST_CASE("New voters: wiped voters that return after an outage bootstrap again (F31)") {
    LockCluster c(GENERATE(from_range(seeds(1))), GENERATE(std::size_t{1}, std::size_t{3}));
    stop_voters(c, 1min);
    DiskLosses(c.agents, c.checker, Random(1)).wipe_all();
    c.await([&] { return c.agents.leader().has_value(); }, repair);
}

TEST_CASE("New voters: a voter that was reset does not wait for its former peers (F31)") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    stop_voters(c, 1min);
    c.sim.config(0).election->config.expect = 1;
    c.sim.boot(0);
    c.sim.run_for(10s);
    c.checker.on_voters_wiped();
    c.sim.leader_request(0, election::Reset{});
    c.await([&] { return c.agents.leader() == 0U; }, 30s);
}

}  // namespace
}  // namespace muster::sim
