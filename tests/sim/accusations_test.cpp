// Which hosts count suspicions as a fault of their own. `muster doctor` reports three of them.
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

constexpr std::uint64_t reported_accusations = 3;

enum class HostFault : std::uint8_t { BriefCut, Cut, NoInput, NoOutput, Pause };

void repeat_fault(Sim& sim, HostId host, HostFault fault) {
    for (int round = 0; round < 6; ++round) {
        sim.run_for(15s);
        if (fault == HostFault::Pause) {
            sim.pause(host);
        } else {
            sim.network().block_host(host, fault != HostFault::NoOutput,
                                     fault != HostFault::NoInput);
        }
        sim.run_for(fault == HostFault::BriefCut || fault == HostFault::Pause ? 3s : 5s);
        sim.heal();
        if (fault == HostFault::Pause)
            sim.resume(host);
    }
    sim.run_for(10s);
}

TEST_CASE("Accusations: a host with a fault counts them, and its healthy peers do not") {
    const auto seed = GENERATE(from_range(seeds(2)));
    const HostId members = GENERATE(3U, 5U);
    const HostFault fault = GENERATE(HostFault::BriefCut, HostFault::Cut, HostFault::NoInput,
                                     HostFault::NoOutput, HostFault::Pause);
    CAPTURE(members, fault);
    Sim sim{seed};
    sim.start(members);
    sim.run_for(2min);
    const HostId faulty = 2;
    repeat_fault(sim, faulty, fault);
    for (HostId host = 0; host < members; ++host) {
        CAPTURE(host, sim.node(host).stats().accusations);
        CHECK((sim.node(host).stats().accusations >= reported_accusations) == (host == faulty));
    }
}

TEST_CASE("Accusations: a host that loses packets counts most of them, and its peers few") {
    std::uint64_t refuted = 0;
    std::uint64_t counted = 0;
    std::uint64_t counted_by_peer = 0;
    for (const std::uint64_t seed : seeds(20)) {
        Sim sim{seed};
        sim.start(8);
        sim.run_for(2min);
        sim.network().set_host_loss(2, /*in=*/0.45, /*out=*/0);
        sim.run_for(150s);
        refuted += sim.node(2).stats().refutations;
        counted += sim.node(2).stats().accusations;
        counted_by_peer += sim.node(0).stats().accusations;
    }
    CHECK(counted > refuted * 3 / 4);
    CHECK(counted_by_peer < counted / 10);
}

TEST_CASE("Accusations: a host with a bad link counts them even if it has only one peer") {
    Sim sim{GENERATE(from_range(seeds(2)))};
    sim.start(2);
    sim.run_for(2min);
    repeat_fault(sim, 1, HostFault::BriefCut);
    CHECK(sim.node(1).stats().accusations >= reported_accusations);
}

TEST_CASE("Accusations: a rebuilt host does not count those about its predecessor") {
    Sim sim{GENERATE(from_range(seeds(2)))};
    sim.start(GENERATE(2U, 3U));
    for (const char* version : {"1", "2", "3"})
        REQUIRE(sim.set_tags(1, {{"version", version}}));
    sim.run_for(2min);
    sim.kill(1);
    REQUIRE(sim.run_until([&] { return sim.all_see(1, Status::Failed); }, 1min));
    sim.boot(1);
    sim.join(1, {0});
    sim.settle(repair);
    CHECK(sim.node(1).stats().refutations > 0);
    CHECK(sim.node(1).stats().accusations == 0);
}

}  // namespace
}  // namespace muster::sim
