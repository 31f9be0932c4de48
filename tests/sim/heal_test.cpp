// Partitions of any length heal by themselves (docs/internals/detection.md, "Reconnecting").
#include "agent/sim/invariants.h"
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

TEST_CASE("Healing: a partition heals both before and after its members are reaped") {
    // Gossip to the dead ends after 30 s. In this test, a failed member is listed for 10 minutes.
    const auto [length, bound] = GENERATE(table<Duration, Duration>({
        {3s, 30s},
        {20s, 90s},
        {2min, 15s},
        {20min, 15s},
    }));
    const auto seed = GENERATE(from_range(seeds(2)));
    CAPTURE(length.count());
    Options options = lan();
    options.node.cluster.reconnect_timeout = 10min;
    Sim sim{seed, options};
    Invariants invariants(sim);
    sim.start(5);
    sim.partition({0, 1}, {2, 3, 4});
    sim.run_for(length);
    if (length > 1min) {
        const Status apart = length > 10min ? Status::None : Status::Failed;
        CHECK(sim.sees(0, 1, Status::Alive));
        CHECK(sim.sees(0, 2, apart));
        CHECK(sim.sees(4, 1, apart));
    }
    sim.heal();
    sim.settle(bound);
    sim.run_for(2min);
    CHECK(sim.converged());
    CHECK_THAT(invariants.broken(), Catch::Equals(std::vector<std::string>{}));
}

TEST_CASE("Healing: two halves of a larger cluster merge within seconds") {
    const auto seed = GENERATE(from_range(seeds(5)));
    Sim sim{seed};
    sim.start(30);
    Hosts one;
    Hosts other;
    for (HostId host = 0; host < 30; ++host)
        (host % 2 == 0 ? one : other).push_back(host);
    sim.partition(one, other);
    sim.run_for(1min);
    sim.heal();
    // Each member sees fifteen return, and each update is sent eight times. Members that it missed
    // are retried.
    sim.run_for(8s);
    for (HostId host = 0; host < 30; ++host) {
        INFO(sim.name(host));
        CHECK(sim.all_see(host, Status::Alive));
    }
}

TEST_CASE("Healing: a partition of a two-member cluster heals") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(2);
    sim.partition({0}, {1});
    sim.run_for(10min);
    REQUIRE(sim.sees(0, 1, Status::Failed));
    REQUIRE(sim.sees(1, 0, Status::Failed));
    sim.heal();
    sim.settle(15s);
}

TEST_CASE("Healing: a retained dead entry casts no suspicion on the restarted member (S2)") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(5);
    for (const char* turn : {"1", "2", "3", "4"}) {
        sim.set_tags(4, {{"turn", turn}});
        sim.settle(repair);
    }
    REQUIRE(sim.sees(0, 4).incarnation == 5);
    sim.kill(4);
    sim.run_for(5min);
    REQUIRE(sim.all_see(4, Status::Failed));
    sim.restart(4);
    const TimePoint restarted = sim.now();
    sim.join(4, {0});
    sim.settle(repair);
    // SWIM had reaped the member, so the name was free.
    CHECK(sim.sees(0, 4).incarnation == 1);
    sim.run_for(5min);
    CHECK(sim.sees(0, 4).incarnation == 1);
    CHECK(sim.converged());
    for (HostId host = 0; host < 4; ++host) {
        CHECK(sim.first(host, 4, Status::Failed, restarted) == never);
        for (const ObservedEvent& seen : sim.events(host)) {
            const bool accused = seen.at >= restarted && seen.event.name == sim.name(4) &&
                                 seen.event.kind == MemberEvent::Kind::Suspect;
            CHECK_FALSE(accused);
        }
    }
}

TEST_CASE("Healing: a resumed host reads its sockets before its timers and suspects none (S6)") {
    const auto seed = GENERATE(from_range(seeds(8)));
    const Duration stopped = GENERATE(600ms, 3s, 40s);
    CAPTURE(stopped.count());
    Sim sim{seed};
    sim.start(5);
    sim.run_for(Random(seed).below(Duration(1s)));
    // The host is paused during a suspicion, and the refutation waits in its socket.
    const TimePoint stop = sim.now();
    sim.pause(0);
    sim.run_for(stopped);
    sim.resume(0);
    const TimePoint resumed = sim.now();
    std::size_t accusations = 0;
    sim.tap([&](const SentDatagram& passage) {
        accusations +=
            one_if(passage.from == 0 &&
                   carries<swim::Suspect>(passage.packet, [&](const swim::Suspect& suspect) {
                       return suspect.from == sim.name(0);
                   }));
    });
    sim.run_for(5s);
    CHECK(accusations == 0);
    sim.settle(repair);
    for (HostId subject = 1; subject < 5; ++subject) {
        CHECK(sim.first(0, subject, Status::Failed, stop) == never);
        for (HostId observer = 1; observer < 5; ++observer)
            CHECK(sim.first(observer, subject, Status::Failed, resumed) == never);
    }
}

}  // namespace
}  // namespace muster::sim
