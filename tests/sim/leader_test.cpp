// Leader election on whole nodes, over SWIM user messages and with the member list as hints.
// Schedule F20 is in docs/internals/election.md.
#include <algorithm>

#include "tests/sim/voters.h"

namespace muster::sim {
namespace {

using election::Event;
using election::LeaderStatus;
using election::Mode;
using election::Reply;
using election::Term;
using election::TokenVerdict;

// Adds a spare, and waits until it is eligible to become a voter.
HostId add_spare(Sim& sim, HostId leader) {
    const HostId spare = sim.add();
    sim.config(spare).election->config.candidate = true;
    sim.set_seeds(spare, {leader});
    sim.boot(spare);
    sim.run_for(1min);
    return spare;
}

TEST_CASE("Leader: three voters bootstrap and elect one leader that all members know") {
    for (const std::uint64_t seed : seeds(10)) {
        Sim sim{seed, musterds()};
        Election election(sim, 5, 3);
        const HostId leader = election.elect();
        const LeaderStatus own = election.view(leader);
        CHECK(own.fenced);
        CHECK(own.term >= 1U);
        CHECK(own.lease_ms > 0);
        CHECK(own.voters.size() == 3);
        // The other voters follow the leader. Non-voters receive the event and query a voter.
        sim.run_for(10s);
        for (HostId host = 0; host < 5; ++host) {
            election.ask(host, election::QueryLeader{});
            const LeaderStatus view = election.view(host);
            INFO("host " << host << ": " << view.reason);
            REQUIRE(view.leader);
            CHECK(*view.leader == sim.name(leader));
            CHECK(view.term == own.term);
            CHECK(view.cluster == own.cluster);
            CHECK(view.self == (host == leader));
            const auto& told = sim.host(host).leadership;
            CHECK(std::ranges::any_of(told, [&](const Event& event) {
                return event.kind == Event::Kind::NewLeader && event.term == *own.term;
            }));
        }
        CHECK(sim.converged());
        election.check();
    }
}

TEST_CASE("Leader: without voters, a drained member leads only if all are drained") {
    Sim sim{1, musterds()};
    const Election election(sim, 3, 0);
    sim.settle(repair);
    const auto leader = [&] { return election.view(2).leader; };
    CHECK(leader() == sim.name(0));
    sim.drain(0, Duration::max());
    sim.run_for(5s);
    CHECK(leader() == sim.name(1));
    CHECK_FALSE(election.view(0).self);
    sim.drain(1, Duration::max());
    sim.drain(2, Duration::max());
    sim.run_for(5s);
    CHECK(leader() == sim.name(0));
    sim.drain(2, std::nullopt);
    sim.run_for(5s);
    CHECK(leader() == sim.name(2));
}

TEST_CASE("Leader: a killed leader is replaced in a higher term") {
    for (const std::uint64_t seed : seeds(10)) {
        Sim sim{seed, musterds()};
        Election election(sim, 3, 3);
        const HostId first = election.elect();
        sim.run_for(5s);
        const Term term = *election.view(first).term;
        sim.kill(first);
        REQUIRE(sim.run_until([&] { return election.leader().has_value(); }, 10s));
        CHECK(*election.view(*election.leader()).term > term);
        sim.restart(first);
        sim.run_for(30s);
        CHECK(election.leader());
        election.check();
        CHECK(election.tenures() == 2);  // the returning voter causes no election
    }
}

TEST_CASE("Leader: an isolated leader steps down and does not raise the term on its return") {
    for (const std::uint64_t seed : seeds(10)) {
        Sim sim{seed, musterds()};
        Election election(sim, 3, 3);
        const HostId first = election.elect();
        sim.run_for(5s);
        sim.partition({first}, but(election.voters(), first));
        REQUIRE(sim.run_until([&] { return !election.view(first).self; }, 5s));
        CHECK(election.view(first).reason == "1 of 3 voters reachable");
        REQUIRE(sim.run_until([&] { return election.leader().has_value(); }, 10s));
        const HostId second = *election.leader();
        const Term term = *election.view(second).term;
        sim.run_for(20s);
        sim.heal();
        sim.run_for(30s);
        CHECK(election.leader() == second);
        CHECK(election.view(second).term == term);
        election.check();
    }
}

TEST_CASE("Leader: the cluster and its terms survive a restart of all voters") {
    for (const std::uint64_t seed : seeds(10)) {
        Sim sim{seed, musterds()};
        Election election(sim, 3, 3);
        const LeaderStatus before = election.view(election.elect());
        for (const HostId host : election.voters())
            sim.crash(host);
        for (const HostId host : election.voters())
            sim.boot(host);
        const LeaderStatus after = election.view(election.elect());
        CHECK(after.cluster == before.cluster);
        CHECK(*after.term > *before.term);
        election.check();
    }
}

TEST_CASE("Leader: leadership is transferred immediately on request and on a leave") {
    for (const std::uint64_t seed : seeds(10)) {
        Sim sim{seed, musterds()};
        Election election(sim, 3, 3);
        const HostId first = election.elect();
        sim.run_for(2s);
        const HostId target = but(election.voters(), first).front();
        const Reply given = election.ask(first, election::Resign{sim.name(target), {}});
        CHECK(given.error.empty());
        REQUIRE(sim.run_until([&] { return election.leader().has_value(); }, 1s));
        CHECK(election.leader() == target);
        CHECK(*election.view(target).term == given.term + 1);
        sim.run_for(2s);
        sim.leave(target);
        REQUIRE(sim.run_until([&] { return election.leader() && election.leader() != target; },
                              1s));  // shorter than the lease
        election.check();
    }
}

TEST_CASE("Leader: no other host leads while a holder's lease is valid") {
    for (const std::uint64_t seed : seeds(10)) {
        Sim sim{seed, musterds()};
        Election election(sim, 3, 3);
        const HostId first = election.elect();
        sim.run_for(2s);
        const Reply held = election.ask(first, election::LeaseClaim{1, "job", false, false});
        REQUIRE(held.error.empty());
        REQUIRE(held.lease_ms > 0);
        const TimePoint end = sim.now() + std::chrono::milliseconds(held.lease_ms);
        sim.leader_request(first, election::Resign{});
        const Reply refused = election.ask(first, election::LeaseClaim{1, "job", false, false});
        CHECK(refused.gives_up);
        CHECK_FALSE(refused.error.empty());
        REQUIRE(sim.run_until([&] { return election.leader().has_value(); }, 10s));
        CHECK(sim.now() >= end - 20ms);  // allows for clock drift
        election.check();
    }
}

TEST_CASE("Leader: a vanished holder's name is refused with a hint while another is active") {
    Sim sim{7, musterds()};
    Election election(sim, 3, 3);
    const HostId leader = election.elect();
    sim.run_for(2s);
    const Reply held = election.ask(leader, election::LeaseClaim{1, "job", false, false});
    REQUIRE(held.error.empty());
    CHECK(election.ask(leader, election::LeaseClaim{3, "job", false, false}).error ==
          "\"job\" is held by another command");
    const TimePoint end = sim.now() + std::chrono::milliseconds(held.full_ms);
    while (sim.now() <= end) {
        REQUIRE(election.ask(leader, election::LeaseClaim{2, "other", false, false}).error.empty());
        sim.run_for(100ms);
    }
    const Reply refused = election.ask(leader, election::LeaseClaim{3, "job", false, false});
    CHECK(refused.held);
    CHECK(refused.error ==
          "the last holder of \"job\" disappeared and its requests may still be in flight, so the "
          "name is blocked until the next term (`muster leader resign` starts one, but stops this "
          "leader's other commands)");
    sim.leader_request(leader, election::Resign{});
    REQUIRE(sim.run_until([&] { return !election.view(leader).self; }, 10s));
    const HostId next = election.elect();
    CHECK(election.ask(next, election::LeaseClaim{3, "job", false, false}).error.empty());
}

TEST_CASE("Leader: a repeated leave request still transfers leadership") {
    for (const std::uint64_t seed : seeds(5)) {
        Sim sim{seed, musterds()};
        Election election(sim, 3, 3);
        const HostId leader = election.elect();
        sim.run_for(2s);
        const Reply held = election.ask(leader, election::LeaseClaim{1, "job", false, false});
        REQUIRE(held.error.empty());
        const TimePoint end = sim.now() + std::chrono::milliseconds(held.lease_ms);
        const RequestId first = sim.leave(leader);
        sim.run_for(20ms);
        const RequestId second = sim.leave(leader);
        REQUIRE(sim.outcome(second) != nullptr);
        CHECK(sim.outcome(second)->error == "Leave already in progress");
        REQUIRE(sim.run_until([&] { return !sim.running(leader); }, 30s));
        CHECK(sim.now() >= end - 20ms);
        REQUIRE(sim.outcome(first) != nullptr);
        CHECK(sim.outcome(first)->error.empty());
        election.check();
    }
}

TEST_CASE("Leader: a drained leader stays while no other voter can lead") {
    Sim sim{4, musterds()};
    Election election(sim, 3, 3);
    const HostId leader = election.elect();
    sim.run_for(10s);
    const Hosts others = but(election.voters(), leader);
    const bool all_drained = GENERATE(true, false);
    if (all_drained) {
        for (const HostId host : others)
            sim.drain(host, Duration::max());
    } else {
        sim.kill(others.front());
        sim.drain(others.back(), Duration::max());
    }
    sim.run_for(10s);
    const std::size_t tenures = election.tenures();
    sim.drain(leader, Duration::max());
    sim.run_for(60s);
    CHECK(election.leader() == leader);
    CHECK(election.tenures() == tenures);
    // It hands over once another voter can lead.
    sim.drain(others.back(), std::nullopt);
    REQUIRE(sim.run_until([&] { return election.leader() == others.back(); }, 20s));
    election.check();
}

TEST_CASE("Leader: any voter can check a token, but only while there is a leader") {
    Sim sim{7, musterds()};
    Election election(sim, 4, 3);
    const HostId leader = election.elect();
    sim.run_for(10s);
    const Term term = *election.view(leader).term;
    for (const HostId host : {HostId{0}, HostId{1}, HostId{2}, HostId{3}}) {
        CHECK(election.ask(host, election::CheckToken{term}).verdict == TokenVerdict::Newest);
        CHECK(election.ask(host, election::CheckToken{term + 1}).verdict == TokenVerdict::Unknown);
    }
    sim.kill(leader);
    const HostId next = election.elect();
    sim.run_for(5s);
    for (const HostId host : but({0, 1, 2, 3}, leader))
        CHECK(election.ask(host, election::CheckToken{term}).verdict == TokenVerdict::Old);
    const Term now = *election.view(next).term;
    const HostId left = but(but(election.voters(), leader), next).front();
    sim.kill(next);
    sim.run_for(5s);
    CHECK(election.ask(left, election::CheckToken{now}).verdict == TokenVerdict::Unknown);
}

TEST_CASE("Leader: voters are added, and a spare replaces one that is permanently lost") {
    Sim sim{3, musterds()};
    Election election(sim, 3, 3);
    const HostId leader = election.elect();
    const HostId spare = sim.add();
    sim.config(spare).election->config.candidate = true;
    sim.set_seeds(spare, {leader});
    sim.boot(spare);
    const HostId other = but(election.voters(), leader).front();
    REQUIRE(sim.run_until([&] { return sim.sees(leader, spare, Status::Alive); }, 20s));
    sim.run_for(15s);
    // A spare is not promoted while there are enough voters.
    CHECK(election.view(leader).voters.size() == 3);
    const Reply refused = election.ask(other, election::ChangeVoters{});
    CHECK(refused.not_leader);
    using Action = election::ChangeVoters::Action;
    const Reply replaced = election.ask(
        leader, election::ChangeVoters{Action::Replace, sim.name(spare), sim.name(other), 0});
    CHECK(replaced.error.empty());
    sim.run_for(5s);
    std::set<Bytes> names;
    for (const auto& voter : election.view(leader).voters)
        names.insert(voter.name);
    CHECK(names.count(sim.name(spare)) == 1);
    CHECK(!names.contains(sim.name(other)));
    CHECK(names.size() == 3);
    CHECK_FALSE(sim.node(other).election()->is_voter());
}

TEST_CASE("Leader: the removal of a voter does not count on another that has just stopped") {
    const bool crashes = GENERATE(true, false);
    const bool removes_stopped_voter = GENERATE(true, false);
    for (const std::uint64_t seed : seeds(5)) {
        Options options = musterds();
        options.node.election->config.timing = election::steady_timing;
        Sim sim{seed, options};
        Election election(sim, 3, 3);
        election.elect();
        sim.run_for(30s);
        const HostId leader = election.elect();
        const Hosts others = but(election.voters(), leader);
        if (crashes)
            sim.kill(others[0]);
        else
            sim.leave(others[0]);
        REQUIRE(sim.run_until([&] { return !sim.running(others[0]); }, 30s));
        sim.run_for(100ms);  // its last packets arrive
        REQUIRE(election.view(leader).reachable == 3);
        const std::size_t tenures = election.tenures();
        const Reply reply = election.ask(
            leader, election::ChangeVoters{election::ChangeVoters::Action::Remove,
                                           sim.name(others[removes_stopped_voter ? 0 : 1]),
                                           {},
                                           0});
        sim.run_for(30s);
        INFO(reply.error);
        CHECK(reply.error.empty() == removes_stopped_voter);
        CHECK(election.leader() == leader);
        CHECK(election.tenures() == tenures);
        CHECK(election.view(leader).voters.size() == (removes_stopped_voter ? 2U : 3U));
    }
}

TEST_CASE("Leader: a spare that missed its own prune still replaces a lost voter") {
    Sim sim{5, musterds()};
    Election election(sim, 3, 3);
    const HostId leader = election.elect();
    const HostId spare = add_spare(sim, leader);
    // Drop the prune and its refutation, but not the spare's probes.
    sim.filter([&](const SentDatagram& passage) {
        return (passage.from == spare || passage.to == spare) &&
               carries<swim::User>(passage.packet);
    });
    for (const HostId host : election.voters()) {
        sim.block(host, spare, Traffic::Streams);
        sim.block(spare, host, Traffic::Streams);
    }
    sim.force_leave(leader, sim.name(spare), /*prune=*/true);
    REQUIRE(sim.run_until([&] { return sim.sees(leader, spare, Status::None); }, 30s));
    sim.filter({});
    sim.heal();
    REQUIRE(sim.run_until([&] { return sim.sees(leader, spare, Status::Alive); }, 2min));
    REQUIRE(election.leader() == leader);
    const HostId lost = but(election.voters(), leader).front();
    sim.kill(lost);
    REQUIRE(sim.run_until([&] { return sim.sees(leader, lost, Status::Failed); }, 40s));
    sim.force_leave(leader, sim.name(lost), /*prune=*/false);
    CHECK(sim.run_until([&] { return sim.node(spare).election()->is_voter(); }, 1min));
}

TEST_CASE("Leader: a spare replaces a dead voter after a force-leave, pruned or not") {
    const bool prune = GENERATE(true, false);
    const bool at_leader = GENERATE(true, false);
    CAPTURE(prune, at_leader);
    for (const std::uint64_t seed : seeds(2)) {
        Sim sim{seed, musterds()};
        Election election(sim, 3, 3);
        const HostId leader = election.elect();
        const HostId spare = add_spare(sim, leader);
        REQUIRE(election.leader() == leader);
        const HostId lost = but(election.voters(), leader).front();
        sim.kill(lost);
        REQUIRE(sim.run_until([&] { return sim.all_see(lost, Status::Failed); }, 40s));
        sim.force_leave(at_leader ? leader : spare, sim.name(lost), prune);
        CHECK(sim.run_until([&] { return sim.node(spare).election()->is_voter(); }, 1min));
        election.check();
    }
}

TEST_CASE("Leader: a spare that returns at a new address replaces a lost voter") {
    for (const std::uint64_t seed : seeds(2)) {
        Options options = musterds();
        options.disks = true;
        Sim sim{seed, options};
        Election election(sim, 3, 3);
        const HostId leader = election.elect();
        const HostId spare = add_spare(sim, leader);
        sim.kill(spare);
        sim.run_for(10s);
        sim.move(spare);
        sim.boot(spare);
        sim.run_for(1min);
        REQUIRE(election.leader() == leader);
        const HostId lost = but(election.voters(), leader).front();
        sim.kill(lost);
        REQUIRE(sim.run_until([&] { return sim.all_see(lost, Status::Failed); }, 40s));
        sim.force_leave(leader, sim.name(lost), /*prune=*/false);
        CHECK(sim.run_until([&] { return sim.node(spare).election()->is_voter(); }, 1min));
    }
}

// It is reported failed, and then left, as after a forced leave.
TEST_CASE("Leader: a held-out voter that leaves keeps its vote") {
    for (const std::uint64_t seed : seeds(5)) {
        Sim sim{seed, musterds()};
        Election election(sim, 3, 3);
        const HostId leader = election.elect();
        add_spare(sim, leader);
        const HostId voter = but(election.voters(), leader).front();
        sim.hold_out(voter);
        REQUIRE(sim.sees(leader, voter, Status::Failed));
        REQUIRE(election.leader() == leader);
        sim.leave(voter);
        sim.run_for(1min);
        REQUIRE(sim.sees(leader, voter, Status::Left));
        const auto voters = election.view(leader).voters;
        CHECK(std::ranges::any_of(voters,
                                  [&](const auto& each) { return each.name == sim.name(voter); }));
    }
}

// A member that was down learns of the stop by push/pull, and sees it as a failure.
TEST_CASE("Leader: a voter that was stopped while the next leader was down keeps its vote") {
    for (const std::uint64_t seed : seeds(5)) {
        Options options = musterds();
        options.disks = true;
        Sim sim{seed, options};
        Election election(sim, 5, 5);
        const HostId leader = election.elect();
        add_spare(sim, leader);
        const Hosts others = but(election.voters(), leader);
        const HostId next = others[0];
        const HostId stopped = others[1];
        sim.kill(next);
        sim.run_for(10s);
        sim.leave(stopped);
        sim.run_for(15s);
        sim.boot(next);
        sim.run_for(40s);
        REQUIRE(election.ask(leader, election::Resign{sim.name(next), {}}).error.empty());
        sim.run_for(1min);
        REQUIRE(election.leader() == next);
        REQUIRE(sim.sees(next, stopped, Status::Left));
        const auto voters = election.view(next).voters;
        CHECK(std::ranges::any_of(
            voters, [&](const auto& each) { return each.name == sim.name(stopped); }));
    }
}

TEST_CASE("Leader: a recovery from a lost majority replies once it is stored") {
    Sim sim{3, musterds()};
    Election election(sim, 5, 5);
    const HostId leader = election.elect();
    sim.run_for(2s);
    const Term term = *election.view(leader).term;
    const Hosts rest = but(election.voters(), leader);
    const Hosts left(rest.begin(), rest.begin() + 2);
    election::Recover wanted;
    for (const HostId host : left)
        wanted.names.push_back(sim.name(host));
    CHECK_FALSE(election.ask(left[0], wanted).error.empty());  // there is a leader
    for (const HostId host : election.voters())
        if (host != left[0] && host != left[1])
            sim.kill(host);
    sim.run_for(5s);
    CHECK(election.ask(left[0], wanted).error.empty());
    REQUIRE(sim.run_until([&] { return election.leader().has_value(); }, 20s));
    const LeaderStatus view = election.view(*election.leader());
    CHECK(view.voters.size() == 2);
    CHECK(*view.term > term + (1U << 20U));
    // The old leader has no vote in the new set, and learns of that set when it returns.
    sim.boot(leader);
    sim.join(leader, {left[0]});
    REQUIRE(sim.run_until([&] { return !sim.node(leader).election()->is_voter(); }, 60s));
    election.ask(leader, election::QueryLeader{});
    CHECK(election.view(leader).leader == view.leader);
    election.check();
}

TEST_CASE("Leader: a failing disk disables only its own voter, until it works again") {
    Sim sim{5, musterds()};
    Election election(sim, 3, 3);
    const HostId leader = election.elect();
    sim.run_for(2s);
    DiskHealth broken;
    broken.failure = 1;
    sim.set_disk(leader, broken);
    const HostId other = but(election.voters(), leader).front();
    sim.leader_request(leader, election::Resign{sim.name(other), {}});
    REQUIRE(sim.run_until([&] { return election.leader() == other; }, 10s));
    sim.run_for(20s);
    CHECK(sim.node(leader).election()->write_failed());
    CHECK(election.leader() == other);
    CHECK(sim.sees(other, leader, Status::Alive));  // it is still a member
    sim.set_disk(leader, {});
    sim.run_for(6s);
    sim.kill(other);
    CHECK(sim.run_until([&] { return election.leader() && election.leader() != other; }, 10s));
    election.check();
}

TEST_CASE("Leader: without voters, priorities apply only while every live member announces one") {
    Sim sim{GENERATE(from_range(seeds(2))), musterds()};
    for (const int priority : {0, 100, 200, 100}) {
        const HostId host = sim.add();
        sim.config(host).election->config.priority = static_cast<std::uint8_t>(priority);
        sim.config(host).election->config.has_priority = true;
        sim.set_seeds(host, {0});
    }
    const bool lacks_room = GENERATE(false, true);
    CAPTURE(lacks_room);
    if (lacks_room)
        sim.config(3).tags = {{"full", Bytes(490, 'x')}};
    else  // its configuration sets no priority
        sim.config(3).election->config.has_priority = false;
    const auto check_leader = [&](HostId leader) {
        sim.run_for(1min);
        for (HostId host = 0; host < 4; ++host)
            if (sim.running(host))
                CHECK(sim.leader(host).leader == sim.name(leader));
    };
    for (HostId host = 0; host < 3; ++host)
        sim.boot(host);
    check_leader(2);
    sim.boot(3);
    check_leader(0);
    sim.kill(3);
    check_leader(2);
    sim.kill(2);
    check_leader(1);
}

TEST_CASE("Leader: without voters, priority and then name decide, with no fencing") {
    Sim sim{1, musterds()};
    Election election(sim, 3, 0);
    sim.run_for(20s);
    for (HostId host = 0; host < 3; ++host) {
        const LeaderStatus view = election.view(host);
        CHECK(view.mode == Mode::View);
        CHECK_FALSE(view.fenced);
        CHECK_FALSE(view.term);
        REQUIRE(view.leader);
        CHECK(*view.leader == sim.name(0));
        CHECK(sim.node(host).election() == nullptr);  // no election state is allocated
    }
    CHECK_FALSE(election.ask(0, election::LeaseClaim{1, "job", false, false}).error.empty());
    CHECK(election.ask(0, election::LeaseClaim{1, "job", false, true}).error.empty());
    CHECK(election.ask(1, election::LeaseClaim{1, "job", false, true}).not_leader);
    // There is also no leadership to transfer and no voter to query.
    for (const election::Request& wanted :
         {election::Request(election::Resign{}), election::Request(election::ChangeVoters{})}) {
        const election::Reply refused = election.ask(0, wanted);
        CHECK_FALSE(refused.not_leader);
        CHECK(refused.error.find("no voters are configured") == 0);
    }
    sim.kill(0);
    REQUIRE(sim.run_until([&] { return election.view(1).self; }, 60s));
}

TEST_CASE("Leader: an unconfigured member that ever saw a voter picks no leader itself (F20)") {
    Sim sim{2, musterds()};
    Election election(sim, 4, 3);
    const HostId leader = election.elect();
    sim.run_for(10s);
    for (const HostId host : election.voters())
        sim.kill(host);
    sim.run_for(60s);
    REQUIRE(sim.sees(3, leader, Status::Failed));
    election.ask(3, election::QueryLeader{});
    const LeaderStatus view = election.view(3);
    CHECK(view.mode == Mode::Quorum);
    CHECK_FALSE(view.leader);
    CHECK(view.reason.contains("last known leader " + sim.name(leader)));
}

TEST_CASE("Leader: the node owns the reserved tag, and users get the remaining space") {
    Sim sim{4, musterds()};
    Election election(sim, 2, 1);
    election.elect();
    CHECK_FALSE(sim.set_tags(0, {{"muster", "1"}}));
    CHECK(sim.set_tags(0, {{"role", "web"}}));
    sim.run_for(10s);
    CHECK(sim.converged());
    // The largest tags that fit next to the longest muster tag. One more byte is rejected.
    std::size_t size = 500;
    while (!sim.set_tags(0, {{"a", Bytes(size, 'x')}}))
        --size;
    CHECK(size > 400);
    CHECK(size < 480);
    sim.run_for(10s);
    CHECK(sim.converged());
}

}  // namespace
}  // namespace muster::sim
