// Late acks slow an agent down instead of failing members (docs/internals/detection.md,
// "Congestion").
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

unsigned highest_slowdown(const Sim& sim) {
    unsigned highest = 1;
    for (HostId host = 0; host < sim.size(); ++host)
        if (sim.running(host))
            highest = std::max(highest, sim.node(host).stats().slowdown);
    return highest;
}

void set_delay(Link& link, Duration delay) {
    link.delay_min = link.delay_mean = delay;
}

TEST_CASE("Slowdown: a shared link recovers from a mass pause without a false failure") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(30);
    sim.run_for(15s);
    sim.network().bottleneck().set_limits({300'000, 1400ms});
    sim.run_for(15s);
    for (HostId host = 20; host < 30; ++host)
        sim.pause(host);
    sim.run_for(10s);
    for (HostId host = 20; host < 30; ++host)
        sim.resume(host);
    sim.settle(30s);
    sim.run_for(1min);
    for (HostId host = 0; host < 20; ++host)
        CHECK(sim.count(host, Status::Failed) == 0);
}

TEST_CASE("Slowdown: long round trips stretch the timers, until the acks are prompt again") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(6);
    set_delay(sim.network().link(), 1500ms);
    sim.run_for(1min);
    const std::uint64_t refutations = sim.node(0).stats().refutations;
    const std::uint64_t sweeps = sim.node(0).stats().sweeps;
    sim.run_for(3min);
    CHECK(sim.node(0).stats().connectivity == swim::Connectivity::Degraded);
    CHECK(sim.node(0).stats().refutations == refutations);
    CHECK(sim.node(0).stats().sweeps == sweeps);
    CHECK(sim.count(Status::Failed) == 0);
    SECTION("a crash is still detected") {
        sim.kill(5);
        CHECK(sim.run_until([&] { return sim.all_see(5, Status::Failed); }, 2min));
    }
    SECTION("the slowdown ends") {
        sim.network().link() = Link{};
        sim.run_for(30s);
        CHECK(highest_slowdown(sim) == 1);
    }
}

TEST_CASE("Slowdown: neither one slow member nor silence raises it") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(GENERATE(as<std::size_t>{}, 2, 3, 6));
    if (GENERATE(false, true))
        sim.cut_off(1);
    else
        for (HostId host = 1; host < sim.size(); ++host)
            set_delay(sim.network().link(0, host), 700ms);
    for (int second = 0; second < 60; ++second) {
        sim.run_for(1s);
        REQUIRE(sim.node(1).stats().slowdown == 1);
    }
}

TEST_CASE("Slowdown: the old acks of members that resume together do not raise it (S25)") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(10);
    for (HostId host = 6; host < 10; ++host)
        sim.pause(host);
    sim.run_for(3500ms);
    for (HostId host = 6; host < 10; ++host)
        sim.resume(host);
    sim.run_for(500ms);
    for (HostId host = 0; host < 6; ++host)
        CHECK(sim.node(host).stats().slowdown == 1);
}

TEST_CASE("Notifications: a member of 40 that pauses is not flooded") {
    const auto seed = GENERATE(from_range(seeds(2)));
    Sim sim{seed};
    sim.start(40);
    sim.run_for(15s);
    std::size_t datagrams = 0;
    sim.tap([&](const SentDatagram& sent) { datagrams += one_if(sent.from == 0 || sent.to == 0); });
    sim.pause(0);
    sim.run_for(6500ms);
    sim.resume(0);
    sim.run_for(2s);
    CHECK(sim.count(0, MemberEvent::Kind::Suspect) > 0);
    CHECK(datagrams <= 350);
    CHECK(sim.count(Status::Failed) == 0);
}

}  // namespace
}  // namespace muster::sim
