// Members that restart from a snapshot rejoin by themselves, and are accepted at a new address
// (swim/address_change.h; docs/protocol/memberlist.md sections 7.2 and 7.7).

#include <algorithm>

#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

Options with_disks() {
    Options options = lan();
    options.disks = true;
    return options;
}

TEST_CASE("Snapshot: a killed member rejoins without a join address") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed, with_disks()};
    sim.start(5);
    sim.kill(3);
    sim.kill(4);
    REQUIRE(sim.run_until([&] { return sim.all_see(4, Status::Failed); }, 40s));
    sim.boot(4);
    // The failed status comes from the snapshot, before any peer reports it.
    CHECK(sim.sees(4, 3, Status::Failed));
    CHECK(sim.run_until([&] { return sim.converged(); }, 10s));
    CHECK_THAT(sim.divergence(), Catch::Equals(""));
}

TEST_CASE("Snapshot: a cluster re-forms after all members are killed at once") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed, with_disks()};
    sim.start(7);
    for (HostId host = 0; host < 7; ++host)
        sim.kill(host);
    for (HostId host = 0; host < 7; ++host) {
        sim.run_for(1s);
        sim.boot(host);
    }
    sim.settle(repair);
}

TEST_CASE("Snapshot: a write that failed on a full disk succeeds once there is space") {
    Sim sim{1, with_disks()};
    sim.start(4);
    sim.run_for(5s);
    sim.set_disk(3, {.capacity = 0});
    const HostId newcomer = sim.add();
    sim.set_seeds(newcomer, {0});
    sim.boot(newcomer);
    sim.run_for(10s);
    REQUIRE(sim.sees(3, newcomer, Status::Alive));
    sim.restart(3);
    CHECK(sim.host(3).snapshot.members.size() == 3);
    sim.settle(repair);
    sim.set_disk(3, {});
    sim.run_for(5s);
    sim.restart(3);
    CHECK(sim.host(3).snapshot.members.size() == 4);
    sim.settle(repair);
}

TEST_CASE("Snapshot: a member that left starts alone, and joins on request") {
    const auto seed = GENERATE(from_range(seeds(2)));
    Sim sim{seed, with_disks()};
    sim.start(4);
    sim.leave(3);
    sim.run_for(12s);
    REQUIRE(sim.process(3) == ProcessState::Left);
    sim.boot(3);
    sim.run_for(1min);
    CHECK(sim.node(3).member_count() == 1);
    CHECK(sim.node(3).rejoin_skipped());
    sim.restart(3);  // the leave is still in effect
    sim.run_for(1min);
    CHECK(sim.node(3).member_count() == 1);
    CHECK(sim.node(3).rejoin_skipped());
    sim.join(3, {0});
    sim.settle(repair);
    sim.restart(3);  // the join has cancelled the leave
    sim.settle(repair);
}

TEST_CASE("Snapshot: a member that left and started another cluster does not merge the two") {
    const auto seed = GENERATE(from_range(seeds(2)));
    Sim sim{seed, with_disks()};
    sim.start(4);
    sim.leave(3);
    sim.run_for(12s);
    sim.boot(3);
    sim.run_for(5s);
    const HostId other = sim.add();
    sim.boot(other);
    sim.join(other, {3});
    sim.run_for(10s);
    REQUIRE(sim.sees(3, other, Status::Alive));
    sim.restart(3);
    sim.run_for(1min);
    CHECK(sim.node(3).member_count() == 2);
    CHECK(sim.sees(3, other, Status::Alive));
    CHECK_FALSE(sim.sees(0, 3, Status::Alive));
}

TEST_CASE("Snapshot: a killed member is accepted everywhere at a new address") {
    const auto seed = GENERATE(from_range(seeds(2)));
    const std::string held = GENERATE("alive", "suspect", "failed", "forgotten", "left");
    const double loss = GENERATE(0.0, 0.05);
    CAPTURE(held, loss);
    Sim sim{seed, with_disks()};
    sim.start(9);
    sim.set_tags(8, {{"life", "first"}});
    sim.settle(repair);
    if (held == "left") {
        sim.leave(8);
        sim.run_for(12s);
        REQUIRE(sim.run_until([&] { return sim.all_see(8, Status::Left); }, repair));
        sim.set_seeds(8, {0});
    } else {
        sim.kill(8);
    }
    if (held == "suspect") {
        REQUIRE(sim.run_until([&] { return sim.sees(0, 8).suspect; }, 30s));
    } else if (held == "failed" || held == "forgotten") {
        REQUIRE(sim.run_until([&] { return sim.all_see(8, Status::Failed); }, 40s));
        sim.run_for(held == "failed" ? 1s : 2min);
    }
    sim.set_loss(loss);
    const Endpoint old = sim.endpoint(8);
    sim.move(8);
    sim.boot(8);
    const auto believed = [&] {
        for (HostId host = 0; host < 8; ++host) {
            const Seen seen = sim.sees(host, 8);
            if (seen.status != Status::Alive || seen.endpoint != sim.endpoint(8))
                return false;
        }
        return true;
    };
    CHECK(sim.run_until(believed, loss > 0 ? Duration(repair) : Duration(10s)));
    sim.set_loss(0);
    sim.settle(repair);
    sim.run_for(1min);
    CHECK(sim.converged());
    CHECK(sim.sees(0, 8).endpoint != old);
    for (HostId host = 0; host < 9; ++host)
        CHECK(sim.host(host).conflicts.empty());
}

TEST_CASE("Snapshot: a cluster that restarts at new addresses re-forms through its seeds") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed, with_disks()};
    sim.start(4);
    for (HostId host = 0; host < 4; ++host) {
        sim.kill(host);
        sim.move(host);
    }
    for (HostId host = 0; host < 4; ++host) {
        sim.set_seeds(host, {0, 1});
        sim.boot(host);
    }
    sim.settle(repair);
}

TEST_CASE("Snapshot: members find the new host that replaces their only seed after it left") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const HostId members = GENERATE(HostId{2}, HostId{5});
    CAPTURE(members);
    Sim sim{seed, lan()};
    sim.start(members);
    for (HostId host = 0; host < members; ++host) {
        sim.kill(host);
        sim.set_seeds(host, {0});
    }
    for (HostId host = 0; host < members; ++host)
        sim.boot(host);
    sim.settle(repair);
    sim.leave(0);
    sim.run_for(12s);
    REQUIRE(sim.process(0) == ProcessState::Left);
    sim.boot(0);
    sim.settle(2min);
}

TEST_CASE("Snapshot: a renamed member announces a leave for its old name") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const std::string held = GENERATE("alive", "failed");
    CAPTURE(held);
    Sim sim{seed, with_disks()};
    sim.start(5);
    const Bytes old = sim.name(4);
    sim.kill(4);
    if (held == "failed")
        REQUIRE(sim.run_until([&] { return sim.all_see(4, Status::Failed); }, 40s));
    sim.config(4).swim.name = "renamed";
    sim.boot(4);
    CHECK(sim.run_until(
        [&] {
            for (HostId host = 0; host < 4; ++host) {
                const auto before = sim.node(host).member(old);
                if (before->status != Status::Left || !sim.sees(host, 4, Status::Alive))
                    return false;
            }
            return true;
        },
        repair));
}

TEST_CASE("Snapshot: a renamed member announces nothing about a host that has its old name") {
    const auto seed = GENERATE(from_range(seeds(5)));
    Sim sim{seed, with_disks()};
    sim.start(5);
    sim.kill(4);
    sim.run_for(2min);
    const HostId heir = sim.add();
    sim.config(heir).swim.name = sim.name(4);
    sim.boot(heir);
    sim.join(heir, {0});
    sim.run_for(1min);
    REQUIRE(sim.all_see(heir, Status::Alive));
    sim.config(4).swim.name = "renamed";
    sim.boot(4);
    sim.settle(repair);
    sim.run_for(1min);
    CHECK(sim.count(heir, Status::Leaving) == 0);
    CHECK(sim.count(heir, Status::Left) == 0);
}

TEST_CASE("Snapshot: a disk cloned under a new name announces nothing for the original") {
    const auto seed = GENERATE(from_range(seeds(2)));
    Sim sim{seed, with_disks()};
    sim.start(5);
    const HostId copy = sim.add();
    sim.copy_disk(4, copy);
    sim.boot(copy);
    sim.settle(repair);
    sim.run_for(30s);
    CHECK(sim.all_see(4, Status::Alive));
    CHECK(sim.count(4, Status::Left) == 0);
    CHECK(sim.count(4, Status::Leaving) == 0);
}

bool knows_it_is_a_copy(const Sim& sim, HostId host) {
    const std::vector<Notice>& notices = sim.host(host).notices;
    return std::ranges::any_of(notices, [](const Notice& notice) {
        return notice.text.contains("this data directory is a copy");
    });
}

void boot_before_lease(Sim& sim, HostId host, bool has_fixed_address = false) {
    sim.cut_off(host);
    sim.boot(host);
    if (!has_fixed_address)
        sim.set_advertise(host, *Endpoint::parse("127.0.0.1", 7946));
}

void grant_lease(Sim& sim, HostId host) {
    sim.heal();
    sim.set_advertise(host, sim.endpoint(host));
}

TEST_CASE("Snapshot: a renamed clone announces no leave, however late its network comes") {
    const auto seed = GENERATE(from_range(seeds(2)));
    const Duration pause = GENERATE(as<Duration>{}, 300ms, 2500ms, 5s, 90s);
    const bool has_fixed_address = GENERATE(false, true);
    CAPTURE(pause / 1ms, has_fixed_address);
    Sim sim{seed, with_disks()};
    sim.start(3);
    const HostId original = 2;
    const HostId clone = sim.add();
    sim.copy_disk(original, clone);
    boot_before_lease(sim, clone, has_fixed_address);
    sim.run_for(pause);
    grant_lease(sim, clone);
    sim.settle(1min);
    sim.run_for(30s);
    CHECK(knows_it_is_a_copy(sim, clone));
    CHECK(sim.count(original, Status::Leaving) == 0);
    CHECK(sim.count(original, Status::Left) == 0);
}

TEST_CASE("Snapshot: a renamed clone that cannot join learns that it is a copy") {
    const auto seed = GENERATE(from_range(seeds(2)));
    const bool is_lease_late = GENERATE(false, true);
    CAPTURE(is_lease_late);
    Sim sim{seed, with_disks()};
    sim.start(3);
    const HostId clone = sim.add();
    sim.copy_disk(2, clone);
    if (is_lease_late) {
        boot_before_lease(sim, clone);
        sim.run_for(20s);
        sim.heal();
    }
    for (HostId peer = 0; peer < clone; ++peer)
        sim.block(clone, peer, Traffic::Streams);
    if (is_lease_late)
        sim.set_advertise(clone, sim.endpoint(clone));
    else
        sim.boot(clone);
    CHECK(sim.run_until([&] { return knows_it_is_a_copy(sim, clone); }, 10s));
    CHECK_FALSE(sim.sees(clone, 0, Status::Alive));
}

TEST_CASE("Snapshot: a renamed member pings its old name briefly, and retires it once online") {
    Sim sim{GENERATE(from_range(seeds(2))), with_disks()};
    sim.start(3);
    const Bytes old = sim.name(2);
    std::size_t pings = 0;
    sim.kill(2);
    sim.tap([&](const SentDatagram& sent) {
        const auto is_for_old = [&](const swim::Ping& ping) { return ping.node == old; };
        pings += one_if(sent.from == 2 && carries<swim::Ping>(sent.packet, is_for_old));
    });
    if (GENERATE(false, true))
        sim.move(2);
    sim.config(2).swim.name = "renamed";
    boot_before_lease(sim, 2);
    sim.run_for(10s);
    const std::size_t first_pings = pings;
    CHECK(first_pings > 0);
    sim.run_for(5min);
    CHECK(pings == first_pings);
    grant_lease(sim, 2);
    const auto has_left = [&](HostId host) {
        return sim.node(host).member(old)->status == Status::Left;
    };
    CHECK(sim.run_until([&] { return has_left(0) && has_left(1); }, repair));
}

TEST_CASE("Snapshot: a clone of a live member's disk announces nothing in its name") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed, with_disks()};
    sim.start(5);
    const std::size_t left = sim.count(4, Status::Left);
    const std::uint32_t incarnation = sim.node(4).incarnation();
    const HostId copy = sim.add();
    sim.config(copy).swim.name = sim.name(4);
    sim.copy_disk(4, copy);
    sim.boot(copy);
    sim.run_for(30s);
    bool said = false;
    for (const Notice& notice : sim.host(copy).notices) {
        said = said || (notice.level == Notice::Level::Error &&
                        notice.text.contains("the data directory is a copy"));
    }
    CHECK(said);
    for (HostId host = 0; host < 4; ++host) {
        CHECK(sim.sees(host, 4, Status::Alive));
        CHECK(sim.sees(host, 4).endpoint == sim.endpoint(4));
        CHECK(sim.sees(host, 4).incarnation == incarnation);
    }
    CHECK(sim.count(4, Status::Left) == left);
}

}  // namespace
}  // namespace muster::sim
