// Ordinary outages in small clusters with default settings (docs/internals/detection.md).
#include "swim/wire/codec.h"
#include "tests/sim/availability/checker.h"
#include "tests/sim/availability/small_cluster.h"
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

using Fault = SmallCluster::Fault;

std::size_t removals(const Sim& sim, HostId observer, HostId subject) {
    std::size_t count = 0;
    for (const ObservedEvent& seen : sim.events(observer)) {
        count += one_if(seen.event.kind == MemberEvent::Kind::Failed &&
                        seen.event.name == sim.name(subject));
    }
    return count;
}

TEST_CASE("AvailabilityChecker: reports a member that stays excluded after a repair") {
    Options options = SmallCluster::options();
    options.node.cluster.retry_first = 1h;
    options.node.cluster.seed_retry_max = 1h;
    Sim sim{1, options};
    SmallCluster cluster(sim, 2);
    AvailabilityChecker checker(sim);
    cluster.fail_switch(Fault::Firewall);
    sim.run_for(2min);
    CHECK(checker.violation().empty());
    cluster.repair();
    sim.run_for(6s);
    CHECK_THAT(checker.violation(), Catch::Contains("is not listed as alive"));
}

TEST_CASE("outages: a host is back within 5 s of its cable, and no bystander fails") {
    Sim sim{GENERATE(from_range(seeds(2))), SmallCluster::options()};
    const std::size_t size = GENERATE(2U, 3U, 5U, 8U);
    const Duration outage = GENERATE(6s, 26s, 50s, 540s);
    CAPTURE(size, outage / 1s);
    SmallCluster cluster(sim, size);
    cluster.partition({0}, Fault::LinkDown);
    sim.run_for(outage);
    cluster.repair();
    sim.run_for(5s);
    CHECK(cluster.is_whole());
    sim.run_for(1min);
    for (HostId observer = 1; observer < size; ++observer)
        for (HostId subject = 1; subject < size; ++subject)
            CHECK(removals(sim, observer, subject) == 0);
}

TEST_CASE("outages: repeated failures of the network hold no member out") {
    Sim sim{GENERATE(from_range(seeds(2))), SmallCluster::options()};
    const auto [size, whole_switch] = GENERATE(
        table<std::size_t, bool>({{2, true}, {3, true}, {8, true}, {4, false}, {8, false}}));
    CAPTURE(size, whole_switch);
    SmallCluster cluster(sim, size);
    AvailabilityChecker checker(sim);
    for (int i = 0; i < 4; ++i) {
        whole_switch ? cluster.fail_switch(Fault::LinkDown)
                     : cluster.partition({0, 1}, Fault::LinkDown);
        sim.run_for(30s);
        cluster.repair();
        sim.run_for(20s);
    }
    CHECK(sim.count(Status::Failed) > 0);
    CHECK_THAT(checker.violation(), Catch::Equals(""));
}

TEST_CASE("outages: queued suspicions fail no member when a switch returns") {
    Sim sim{GENERATE(from_range(seeds(5))), SmallCluster::options()};
    SmallCluster cluster(sim, 8);
    cluster.fail_switch(Fault::LinkDown);
    sim.run_for(GENERATE(13s, 17s, 21s));  // an unconfirmed suspicion lasts 24 s
    cluster.repair();
    sim.run_for(30s);
    CHECK(sim.count(Status::Failed) == 0);
}

TEST_CASE("outages: an isolated agent sends no verdict") {
    Sim sim{GENERATE(from_range(seeds(2))), SmallCluster::options()};
    SmallCluster cluster(sim, GENERATE(3U, 5U));
    std::size_t verdicts = 0;
    sim.tap([&](const SentDatagram& sent) {
        verdicts += one_if(sent.from == 0 && carries<swim::Dead>(sent.packet));
    });
    cluster.partition({0}, Fault::Firewall);
    sim.run_for(2min);
    CHECK(sim.node(0).stats().alive == 1);
    CHECK(verdicts == 0);
}

TEST_CASE("outages: an unexpected verdict removes only a member that does not refute it") {
    Sim sim{GENERATE(from_range(seeds(3))), SmallCluster::options()};
    const bool has_crashed = GENERATE(false, true);
    const SmallCluster cluster(sim, 5);
    if (has_crashed)
        sim.kill(4);
    Bytes packet;
    swim::encode(swim::Dead{sim.sees(0, 4).incarnation, sim.name(4), sim.name(1)}, packet);
    sim.inject(0, sim.endpoint(1), packet);
    sim.run_for(1001ms);
    CHECK(removals(sim, 0, 4) == one_if(has_crashed));
    CHECK_FALSE(sim.sees(0, 4).suspect);
}

TEST_CASE("outages: a verdict does not remove a member whose refutation is delayed (S22)") {
    Sim sim{GENERATE(from_range(seeds(2))), SmallCluster::options()};
    const SmallCluster cluster(sim, 30);
    const std::uint32_t incarnation = sim.sees(0, 4).incarnation;
    const auto report = [&](const auto& message) {
        Bytes packet;
        swim::encode(message, packet);
        sim.inject(0, sim.endpoint(1), packet);
    };
    sim.filter([](const SentDatagram& sent) {
        return sent.to == HostId{0} && carries<swim::Alive>(sent.packet);
    });
    report(swim::Suspect{incarnation, sim.name(4), sim.name(1)});
    sim.run_for(1100ms);
    sim.filter({});
    report(swim::Dead{incarnation, sim.name(4), sim.name(1)});
    sim.run_for(2s);
    CHECK(removals(sim, 0, 4) == 0);
    CHECK_FALSE(sim.sees(0, 4).suspect);
}

TEST_CASE("outages: a suspicion of a dead member is answered with the verdict") {
    Sim sim{GENERATE(from_range(seeds(2))), SmallCluster::options()};
    const SmallCluster cluster(sim, 4);
    sim.kill(3);
    sim.run_for(GENERATE(20s, 120s));  // before and after the wire table reaps it
    std::size_t verdicts = 0;
    sim.tap([&](const SentDatagram& sent) {
        verdicts += one_if(sent.to == HostId{1} && carries<swim::Dead>(sent.packet));
    });
    Bytes packet;
    swim::encode(swim::Suspect{sim.sees(0, 3).incarnation, sim.name(3), sim.name(1)}, packet);
    sim.inject(0, sim.endpoint(1), packet);
    sim.run_for(1s);
    CHECK(verdicts == 1);
}

TEST_CASE("outages: a verdict is not sent if its member returns during the last ping") {
    Sim sim{GENERATE(from_range(seeds(2))), SmallCluster::options()};
    const SmallCluster cluster(sim, 4);
    sim.kill(3);
    sim.run_for(20s);
    std::size_t verdicts = 0;
    sim.tap([&](const SentDatagram& sent) {
        verdicts += one_if(sent.to == HostId{1} && carries<swim::Dead>(sent.packet));
    });
    Bytes packet;
    swim::encode(swim::Suspect{sim.sees(0, 3).incarnation, sim.name(3), sim.name(1)}, packet);
    sim.inject(0, sim.endpoint(1), packet);
    sim.run_for(10ms);
    sim.boot(3);
    sim.join(3, {0});
    REQUIRE(sim.run_until([&] { return sim.sees(0, 3, Status::Alive); }, 400ms));
    verdicts = 0;
    sim.run_for(1s);
    CHECK(verdicts == 0);
}

TEST_CASE("outages: a member that missed a verdict has it within 5 s of its network's return") {
    Sim sim{GENERATE(from_range(seeds(2))), SmallCluster::options()};
    const std::size_t size = GENERATE(3U, 5U, 10U);
    const Duration delay = GENERATE(3s, 45s);  // the peers reap the dead member after 30 s
    const Traffic lost = GENERATE(Traffic::Datagrams, Traffic::Both);
    CAPTURE(size, delay / 1s, lost == Traffic::Both);
    SmallCluster cluster(sim, size);
    for (const HostId host : cluster.hosts())
        sim.block(host, 1, lost);
    sim.kill(2);
    REQUIRE(sim.run_until([&] { return sim.sees(0, 2, Status::Failed); }, 1min));
    sim.run_for(delay);
    cluster.repair();
    sim.run_for(5s);
    CHECK(sim.all_see(2, Status::Failed));
}

TEST_CASE(
    "outages: a member with a faulty link is removed at most twice, and returns within a minute") {
    Sim sim{GENERATE(from_range(seeds(1))), SmallCluster::options()};
    const std::size_t size = GENERATE(3U, 4U, 6U, 10U);
    const std::string fault =
        GENERATE("outbound loss", "inbound loss", "alternating", "slowly alternating");
    CAPTURE(size, fault);
    SmallCluster cluster(sim, size);
    if (fault.ends_with("loss")) {
        const bool inbound = fault == "inbound loss";
        sim.network().set_host_loss(0, inbound ? 0.8 : 0, inbound ? 0 : 0.8);
    } else {
        const bool slowly = fault != "alternating";
        sim.flip_host(0, /*in=*/true, /*out=*/slowly, {20s, slowly ? 40s : 20s, 5min});
    }
    sim.run_for(5min);
    sim.network().set_host_loss(0, 0, 0);
    sim.run_for(1min);
    CHECK(cluster.is_whole());
    for (HostId observer = 1; observer < size; ++observer) {
        for (const HostId subject : cluster.hosts()) {
            CAPTURE(observer, subject);
            REQUIRE(removals(sim, observer, subject) <= (subject == 0 ? 2 : 0));
        }
    }
}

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
