// A host acts only while its cluster counts it, and a reboot never takes it out.
#include "tests/sim/life/standing.h"

#include "swim/base/startup.h"
#include "tests/sim/life/fleet.h"
#include "tests/sim/voters.h"

namespace muster::sim {
namespace {

void leave_and_exit(Sim& sim, HostId host, LeaveKind kind) {
    sim.leave(host, kind);
    REQUIRE(sim.run_until([&] { return !sim.running(host); }, 1min));
}

// ---- evictions ----

TEST_CASE("Standing: an evicted agent exits before it reports a failure, and stays down") {
    const bool was_down = GENERATE(false, true);
    CAPTURE(was_down);
    Sim sim{GENERATE(from_range(seeds(3))), life_options()};
    Fleet fleet(sim, Credentials::Invitations, GENERATE(2U, 5U));
    const HostId host = fleet.hosts().back();
    sim.run_for(10s);
    std::size_t failures = 0;
    sim.watch([&](HostId, const Effects& effects) {
        for (const MemberEvent& event : effects.events) {
            failures +=
                one_if(event.kind == MemberEvent::Kind::Failed && event.name != sim.name(host));
        }
    });
    if (was_down)
        sim.kill(host);
    fleet.remove(host);
    if (was_down)
        sim.boot(host);
    CHECK_FALSE(sim.run_until([&] { return claims_role(sim, host); }, 15s));
    REQUIRE(sim.process(host) == ProcessState::Left);
    CHECK(failures == 0);
    CHECK(fleet.running() == fleet.hosts());

    sim.cut_off(host);  // the stored proof needs no peer
    sim.boot(host);
    CHECK_FALSE(sim.running(host));
    sim.heal();

    fleet.install(host);
    sim.boot(host);
    sim.run_for(2min);
    REQUIRE(sim.running(host));
    fleet.reunite({});
    CHECK(owns_keys(sim, host));
}

TEST_CASE("Standing: another cluster that has evicted the same name switches no host off") {
    Sim sim{GENERATE(from_range(seeds(2))), life_options()};
    Fleet own(sim, Credentials::Invitations, 2);
    Fleet other(sim, Credentials::Invitations, 1);
    const HostId host = own.hosts().back();
    other.change_key(other.hosts().front(), sim.name(host));
    sim.kill(own.hosts().front());
    sim.set_seeds(host, other.hosts());
    sim.restart(host);
    sim.run_for(1min);
    CHECK(sim.running(host));
    CHECK(sim.node(host).feature<HostDriver>().unlisted_at().has_value());
}

// ---- a name that is held elsewhere ----

TEST_CASE("Standing: a host that is rebuilt at a new address owns no key until it is accepted") {
    Sim sim{GENERATE(from_range(seeds(3))), life_options()};
    Fleet fleet(sim, GENERATE(Credentials::Invitations, Credentials::SharedKey), 3);
    const HostId host = fleet.hosts().back();
    sim.run_for(10s);
    sim.kill(host);
    REQUIRE(sim.run_until([&] { return sim.all_see(host, Status::Failed); }, 1min));
    fleet.wipe(host);
    sim.move(host);
    sim.boot(host);
    const auto is_accepted = [&] {
        return std::ranges::any_of(but(fleet.hosts(), host), [&](HostId peer) {
            return sim.sees(peer, host, Status::Alive);
        });
    };
    sim.run_for(2s);
    REQUIRE(has_view(sim.node(host).start_phase()));
    REQUIRE_FALSE(is_accepted());
    REQUIRE(sim.run_until([&] { return is_accepted() || owns_keys(sim, host); }, repair));
    CHECK(is_accepted());
    CHECK(sim.run_until([&] { return owns_keys(sim, host); }, 30s));
}

TEST_CASE("Standing: a peer that has missed a host's move does not take its keys away") {
    Sim sim{GENERATE(from_range(seeds(3))), life_options()};
    Fleet fleet(sim, Credentials::Invitations, 3);
    const HostId host = fleet.hosts()[1];
    const HostId stale = fleet.hosts()[2];
    sim.run_for(10s);
    sim.cut_off(stale);
    REQUIRE(sim.run_until([&] { return sim.sees(stale, host, Status::Failed); }, 1min));
    sim.kill(host);
    sim.move(host);
    sim.boot(host);
    sim.run_for(15s);
    sim.restart(host);  // it now no longer knows its first address
    sim.run_for(15s);
    REQUIRE(owns_keys(sim, host));
    sim.heal();
    sim.join(host, {stale});
    CHECK_FALSE(sim.run_until([&] { return !owns_keys(sim, host); }, 1min));
}

TEST_CASE("Standing: a twin owns no key, and the original keeps its own") {
    const bool has_disk = GENERATE(false, true);
    Sim sim{GENERATE(from_range(seeds(2))), life_options()};
    Fleet fleet(sim, Credentials::SharedKey, 3);
    const HostId original = fleet.hosts().back();
    sim.run_for(10s);
    const HostId twin = sim.add();
    sim.config(twin).swim.name = sim.name(original);
    if (has_disk)
        sim.copy_disk(original, twin);
    fleet.install(twin);
    sim.boot(twin);
    const auto has_lost_keys = [&] { return !owns_keys(sim, original); };
    CHECK_FALSE(sim.run_until(has_lost_keys, 2s));
    CHECK_FALSE(sim.run_until([&] { return has_lost_keys() || owns_keys(sim, twin); }, 1min));
}

TEST_CASE("Standing: a lone host keeps its keys when it moves") {
    Sim sim{GENERATE(from_range(seeds(2))), life_options()};
    const Fleet fleet(sim, Credentials::Invitations, 1);
    const HostId host = fleet.hosts().front();
    sim.run_for(10s);
    sim.move(host);
    sim.set_advertise(host, sim.endpoint(host));
    CHECK_FALSE(sim.run_until([&] { return !owns_keys(sim, host); }, 1min));
}

// ---- the votes of another cluster ----

TEST_CASE("Standing: a former voter neither leads nor disturbs the cluster that enrols it") {
    const std::size_t voters = GENERATE(0U, 1U);
    const bool stays_candidate = voters > 0 && GENERATE(false, true);
    const bool starts_cut_off = GENERATE(false, true);
    CAPTURE(voters, stays_candidate, starts_cut_off);
    Sim sim{GENERATE(from_range(seeds(2))), life_options()};
    Fleet fleet(sim, Credentials::Invitations, 2, voters);
    const HostId leader = fleet.hosts().front();
    const HostId host = Fleet(sim, Credentials::Invitations, 1, 1).hosts().front();
    REQUIRE(
        sim.run_until([&] { return claims_role(sim, host) && claims_role(sim, leader); }, 1min));
    sim.stop_for_restart(host);
    sim.config(host).election->config.candidate = stays_candidate;
    sim.config(host).election->config.expect = stays_candidate ? 1 : 0;
    fleet.install(host);
    const auto is_wrong = [&] { return claims_role(sim, host) || !claims_role(sim, leader); };
    if (starts_cut_off)
        sim.cut_off(host);
    for (int run = 0; run < 4; ++run) {
        if (run == 2)
            sim.heal();
        sim.restart(host);
        REQUIRE_FALSE(sim.run_until(is_wrong, 30s));
    }
    fleet.reunite({});
    fleet.look_up_leader();
    sim.run_for(1s);
    const election::LeaderStatus seen = sim.leader(host);
    CHECK((seen.presumed() && seen.presumed()->name == sim.name(leader)));
    CHECK(sim.leader(leader).conflict.empty());
}

// ---- stops and leaves ----

TEST_CASE("Standing: a host that was joined by hand returns after a stop, but not after a leave") {
    const LeaveKind kind = GENERATE(LeaveKind::Stop, LeaveKind::Requested, LeaveKind::ForGood);
    CAPTURE(kind);
    Sim sim{GENERATE(from_range(seeds(2))), life_options()};
    sim.start(3);
    leave_and_exit(sim, 2, kind);
    // Later stops change nothing either way.
    for (int boot = 0; boot < 3; ++boot) {
        sim.run_for(1min);
        sim.boot(2);
        sim.run_for(5s);
        CHECK(sim.all_see(2, kind == LeaveKind::Stop ? Status::Alive : Status::Left));
        CHECK(sim.node(2).member_count() == (kind == LeaveKind::Stop ? 3 : 1));
        leave_and_exit(sim, 2, LeaveKind::Stop);
    }
}

TEST_CASE("Standing: hosts without seeds find each other after all were shut down") {
    Sim sim{GENERATE(from_range(seeds(3))), life_options()};
    sim.start(3);
    for (HostId host = 0; host < 3; ++host)
        leave_and_exit(sim, host, LeaveKind::Stop);
    const Hosts order = GENERATE(Hosts{0, 1, 2}, Hosts{2, 1, 0}, Hosts{1, 2, 0});
    const Duration gap = GENERATE(Duration(0s), Duration(30s));
    CAPTURE(order, gap / 1s);
    for (const HostId host : order) {
        sim.run_for(gap);
        sim.boot(host);
    }
    sim.settle(30s);
}

TEST_CASE("Standing: a host that has left merges no clusters when it joins another") {
    Sim sim{GENERATE(from_range(seeds(2))), life_options()};
    sim.start(3);
    const HostId other = sim.add();
    sim.boot(other);
    leave_and_exit(sim, 2, LeaveKind::Requested);
    sim.boot(2);
    sim.join(2, {other});
    sim.run_for(30s);
    leave_and_exit(sim, 2, LeaveKind::Stop);
    sim.boot(2);
    sim.run_for(repair);
    CHECK(sim.sees(other, 2, Status::Alive));
    CHECK(sim.node(other).member_count() == 2);
    CHECK(sim.sees(0, other, Status::None));
}

TEST_CASE("Standing: a first host that has left does not name itself while it looks") {
    const LeaveKind kind = GENERATE(LeaveKind::Stop, LeaveKind::Requested);
    const bool is_found = GENERATE(false, true);
    CAPTURE(kind, is_found);
    Sim sim{GENERATE(from_range(seeds(2))), life_options()};
    Fleet fleet(sim, GENERATE(Credentials::SharedKey, Credentials::Invitations), 3);
    const HostId first = fleet.hosts().front();
    REQUIRE(claims_role(sim, first));
    leave_and_exit(sim, first, kind);
    sim.run_for(5s);
    sim.cut_off(first);
    sim.boot(first);
    const auto leads = [&] { return claims_role(sim, first); };
    CHECK_FALSE(sim.run_until(leads, 3s));
    if (is_found)
        sim.heal();
    CHECK(sim.run_until(leads, startup_period));
}

TEST_CASE("Standing: a lone host leads at once after a stop, and any leader after a restart") {
    const std::size_t size = GENERATE(1U, 3U);
    Sim sim{1, life_options()};
    Fleet fleet(sim, GENERATE(Credentials::SharedKey, Credentials::Invitations), size);
    const HostId first = fleet.hosts().front();
    sim.run_for(10s);
    size == 1 ? fleet.stop(first, /*is_clean=*/true) : sim.stop_for_restart(first);
    sim.boot(first);
    CHECK(claims_role(sim, first));
}

// ---- seeds that lead back to the host ----

TEST_CASE("Standing: a first host whose only seed is its own address behind NAT leads") {
    const bool is_voter = GENERATE(false, true);
    CAPTURE(is_voter);
    Sim sim{GENERATE(from_range(seeds(2))), life_options()};
    const HostId host = sim.add();
    sim.config(host).election->config.candidate = is_voter;
    sim.config(host).election->config.expect = is_voter ? 1 : 0;
    sim.add_seed(host, sim.add_address(host));
    for (int run = 0; run < 2; ++run) {
        sim.restart(host);
        CHECK(sim.run_until([&] { return owns_keys(sim, host); }, 1s));
        CHECK(sim.run_until([&] { return claims_role(sim, host); }, 30s));
        CHECK(sim.node(host).unreachable_seeds().empty());
    }
    // Each later lookup of the seeds makes only one attempt.
    const std::uint64_t streams = sim.traffic(host).streams_opened;
    const std::uint64_t lookups = sim.host(host).resolve_count;
    sim.run_for(1min);
    CHECK(sim.traffic(host).streams_opened - streams <= sim.host(host).resolve_count - lookups + 1);
}

TEST_CASE("Standing: a seed that leads back to a new host does not excuse a silent one") {
    Sim sim{1, life_options()};
    const HostId host = sim.add();
    sim.set_seeds(host, {sim.add()});
    sim.add_seed(host, sim.add_address(host));
    sim.boot(host);
    CHECK_FALSE(
        sim.run_until([&] { return owns_keys(sim, host) || claims_role(sim, host); }, 5min));
}

TEST_CASE("Standing: a new host behind a load balancer joins, and does not lead alone") {
    const std::uint64_t seed = GENERATE(from_range(seeds(20)));
    Sim sim{seed, life_options()};
    const HostId host = sim.add();
    const HostId member = sim.add();
    sim.boot(member);
    const Endpoint balancer = sim.add_address(host);
    Random random(seed);
    sim.watch([&](HostId, const Effects& effects) {
        if (!effects.wire.opens.empty())
            sim.reroute(balancer, random.chance(0.5) ? host : member);
    });
    sim.add_seed(host, balancer);
    sim.boot(host);
    REQUIRE(sim.run_until([&] { return has_view(sim.node(host).start_phase()); }, 1s));
    CHECK(sim.sees(host, member, Status::Alive));
}

TEST_CASE("Standing: a host joins through a seed that has led back to it for a while") {
    Sim sim{GENERATE(from_range(seeds(2))), life_options()};
    const HostId host = sim.add();
    const Endpoint balancer = sim.add_address(host);
    sim.add_seed(host, balancer);
    sim.boot(host);
    const HostId member = sim.add();
    sim.boot(member);
    sim.run_for(1min);
    sim.reroute(balancer, member);
    sim.settle(2min);
}

}  // namespace
}  // namespace muster::sim
