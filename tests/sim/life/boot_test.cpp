// An agent starts before its host's network, and gets its real address later.
#include <algorithm>

#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

Options boot_options() {
    Options options = lan();
    options.disks = true;
    return options;
}

// Starts an agent that reaches nobody, and gives it `count` useless addresses in turn.
void boot_offline(Sim& sim, HostId host, int count, Duration pause) {
    sim.cut_off(host);
    sim.boot(host);
    for (int i = 1; i <= count; ++i) {
        sim.set_advertise(host, *Endpoint::parse("127.0.0." + std::to_string(i), 7946));
        sim.run_for(pause);
    }
}

void grant_lease(Sim& sim, HostId host) {
    sim.heal();
    sim.set_advertise(host, sim.endpoint(host));
}

TEST_CASE("Boot: peers never learn an address that a member had before its first contact") {
    const auto seed = GENERATE(from_range(seeds(2)));
    const std::size_t members = GENERATE(2U, 4U);
    const bool has_left = GENERATE(false, true);
    const bool is_new_lease = GENERATE(false, true);
    const int addresses = GENERATE(1, 3);
    const Duration pause = GENERATE(as<Duration>{}, 300ms, 3s, 8s, 40s);
    CAPTURE(members, has_left, is_new_lease, addresses, pause / 1ms);
    Options options = boot_options();
    options.node.cluster.rejoin_after_leave = true;
    Sim sim{seed, options};
    sim.start(members);
    const HostId booter = 1;
    const Endpoint old = sim.endpoint(booter);
    if (has_left) {
        sim.leave(booter);
        sim.run_for(12s);
    } else {
        sim.kill(booter);
    }
    if (is_new_lease)
        sim.move(booter);
    boot_offline(sim, booter, addresses, pause);
    const TimePoint leased = sim.now();
    grant_lease(sim, booter);
    sim.settle(15s);
    sim.run_for(1min);
    CHECK(sim.converged());
    for (HostId peer = 0; peer < members; ++peer) {
        CHECK(sim.host(peer).conflicts.empty());
        for (const auto& [at, event] : sim.events(peer)) {
            if (peer == booter || event.name != sim.name(booter) || at < leased)
                continue;
            // Only a crash leaves an old address to retire.
            const bool retires_old = !has_left && is_new_lease && event.endpoint == old;
            CHECK((retires_old || event.endpoint == sim.endpoint(booter)));
            CHECK((retires_old || event.kind != MemberEvent::Kind::Leave));
        }
    }
}

// The peers pass from alive through suspect to dead. A lone peer keeps its verdict to itself.
TEST_CASE("Boot: a crashed member is accepted at a new lease at any stage of its failure") {
    const auto seed = GENERATE(from_range(seeds(2)));
    const std::size_t members = GENERATE(2U, 3U);
    const Duration downtime = 500ms * GENERATE(range(0, 20));
    CAPTURE(members, downtime / 1ms);
    Sim sim{seed, boot_options()};
    sim.start(members);
    sim.kill(1);
    sim.move(1);
    sim.run_for(downtime);
    sim.boot(1);
    sim.settle(10s);
    CHECK(sim.host(0).conflicts.empty());
}

TEST_CASE("Boot: a peer that misses a move and declares the member dead is corrected") {
    Sim sim{GENERATE(from_range(seeds(3))), boot_options()};
    sim.start(2);
    sim.kill(1);
    sim.move(1);
    sim.boot(1);
    REQUIRE(sim.run_until([&] { return sim.sees(1, 0, Status::Alive); }, 1s));
    sim.cut_off(1);
    REQUIRE(sim.run_until([&] { return sim.sees(0, 1, Status::Failed); }, 30s));
    sim.heal();
    sim.settle(15s);
}

TEST_CASE("Boot: a cloned disk is detected, however late its network comes") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const Duration pause = GENERATE(as<Duration>{}, 300ms, 3s, 20s);
    const bool awaits_old_address = GENERATE(false, true);
    CAPTURE(pause / 1ms, awaits_old_address);
    Sim sim{seed, boot_options()};
    sim.start(3);
    const HostId original = 2;
    const HostId clone = sim.add();
    sim.config(clone).swim.name = sim.name(original);
    sim.copy_disk(original, clone);
    boot_offline(sim, clone, 1, pause);
    if (awaits_old_address)
        sim.set_advertise(clone, sim.endpoint(original));
    grant_lease(sim, clone);
    sim.run_for(30s);
    const std::vector<Notice>& notices = sim.host(clone).notices;
    CHECK(std::ranges::any_of(notices, [](const Notice& notice) {
        return notice.text.contains("the data directory is a copy");
    }));
    CHECK(sim.sees(0, original, Status::Alive));
    CHECK(sim.sees(0, original).endpoint == sim.endpoint(original));
    CHECK(sim.count(original, Status::Left) == 0);
}

TEST_CASE("Boot: a restarted host without members can be joined as soon as it has its lease") {
    Sim sim{GENERATE(from_range(seeds(2))), boot_options()};
    sim.start(1);
    sim.run_for(5s);
    sim.kill(0);
    sim.move(0);
    boot_offline(sim, 0, 1, 1s);
    grant_lease(sim, 0);
    const HostId joiner = sim.add();
    sim.boot(joiner);
    const RequestId join = sim.join(joiner, {0});
    REQUIRE(sim.run_until([&] { return sim.outcome(join) != nullptr; }, 1s));
    CHECK(sim.outcome(join)->succeeded == 1);
}

}  // namespace
}  // namespace muster::sim
