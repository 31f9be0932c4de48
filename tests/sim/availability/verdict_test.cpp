// When the members of a small cluster declare a failure, and how the others learn of it.
// Schedules S22 and S27 are in docs/internals/detection.md.
#include "swim/wire/codec.h"
#include "tests/sim/availability/removals.h"
#include "tests/sim/availability/small_cluster.h"
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

using Fault = SmallCluster::Fault;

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

// Stops all but the first host, and starts the three in the middle once it suspects the last.
void start_peers_during_suspicion(Sim& sim, bool keep_disks) {
    for (const HostId host : {1U, 2U, 3U, 4U})
        sim.kill(host);
    Bytes packet;
    swim::encode(swim::Suspect{sim.sees(0, 4).incarnation, sim.name(4), sim.name(0)}, packet);
    sim.inject(0, sim.endpoint(0), packet);
    sim.run_for(10ms);
    for (const HostId host : {1U, 2U, 3U}) {
        if (!keep_disks)
            sim.copy_disk(sim.add(), host);
        sim.boot(host);
    }
}

TEST_CASE("outages: peers that start during a suspicion confirm it (S27)") {
    Sim sim{GENERATE(from_range(seeds(3))), SmallCluster::options()};
    const SmallCluster cluster(sim, 5);
    start_peers_during_suspicion(sim, /*keep_disks=*/GENERATE(true, false));
    sim.run_for(12s);
    CHECK(sim.sees(0, 4, Status::Failed));
    CHECK(removals(sim, 0, 4) == 1);
    CHECK(cluster.is_whole());
}

TEST_CASE("outages: a relay reports an unknown member only if it is asked to and gets no ack") {
    Sim sim{GENERATE(from_range(seeds(1))), SmallCluster::options()};
    const bool is_running = GENERATE(false, true);
    const bool is_ordinary_probe = GENERATE(false, true);
    const SmallCluster cluster(sim, 3);
    const HostId unknown = sim.add();
    if (is_running)
        sim.boot(unknown);
    std::size_t reports = 0;
    sim.tap(
        [&](const SentDatagram& sent) { reports += one_if(carries<swim::Suspect>(sent.packet)); });
    const Endpoint target = sim.endpoint(unknown);
    swim::IndirectPing request;
    request.target_ip = target.ip();
    request.target_port = target.port();
    request.node = sim.name(unknown);
    request.nack = is_ordinary_probe;
    Bytes packet;
    swim::encode(request, packet);
    sim.inject(0, sim.endpoint(1), packet);
    sim.run_for(2s);
    CHECK(reports == one_if(!is_running && !is_ordinary_probe));
}

TEST_CASE("outages: a report without an incarnation neither starts nor confirms a new suspicion") {
    Sim sim{GENERATE(from_range(seeds(1))), SmallCluster::options()};
    const SmallCluster cluster(sim, 5);
    const auto report = [&](std::uint32_t incarnation, HostId from) {
        Bytes packet;
        swim::encode(swim::Suspect{incarnation, sim.name(4), sim.name(from)}, packet);
        sim.inject(0, sim.endpoint(from), packet);
        sim.run_for(10ms);
    };
    sim.filter([](const SentDatagram& sent) {
        return sent.from == 0 && carries<swim::Suspect>(sent.packet);
    });
    report(0, 1);
    CHECK_FALSE(sim.sees(0, 4).suspect);
    report(sim.sees(0, 4).incarnation, 1);
    REQUIRE(sim.sees(0, 4).suspect);
    report(0, 2);
    report(0, 3);
    sim.run_for(6s);
    CHECK(removals(sim, 0, 4) == 0);
}

TEST_CASE(
    "outages: a host that was suspended until its verdict returns, and refutes at most once") {
    Sim sim{GENERATE(from_range(seeds(2))), SmallCluster::options()};
    const std::size_t size = GENERATE(1U, 2U, 5U);
    const Duration absence = GENERATE(as<Duration>{}, 10s, 10min);
    CAPTURE(size, absence / 1ms);
    const SmallCluster cluster(sim, size);
    const std::uint64_t before = sim.node(0).stats().refutations;
    sim.suspend(0);
    sim.run_for(absence);
    sim.wake_up(0);
    sim.run_for(10s);
    CHECK(cluster.is_whole());
    CHECK(sim.node(0).stats().refutations - before <= one_if(size > 1));
}

TEST_CASE("outages: hosts that were suspended together stay members, and do not refute") {
    Sim sim{GENERATE(from_range(seeds(2))), SmallCluster::options()};
    const SmallCluster cluster(sim, GENERATE(2U, 5U));
    for (const HostId host : cluster.hosts())
        sim.suspend(host);
    // After the long absence, each omits the others from its table until it has verified them.
    const bool is_long = GENERATE(false, true);
    sim.run_for(is_long ? 600s : 10s);
    for (const HostId host : cluster.hosts())
        sim.wake_up(host);
    sim.run_for(1min);
    CHECK(cluster.is_whole());
    for (const HostId host : cluster.hosts()) {
        CHECK(sim.node(host).stats().refutations == 0);
        CHECK(removals(sim, 0, host) == 0);
    }
}

}  // namespace
}  // namespace muster::sim
