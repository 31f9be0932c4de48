// Restarts under the same name, at the same or a new address
// (docs/protocol/memberlist.md section 7.7).
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

TEST_CASE("Restart: a member that keeps its name is alive again everywhere") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const std::string when = GENERATE("before anybody has noticed", "while it is suspected",
                                      "while it is failed", "after it has left");
    CAPTURE(when);
    Sim sim{seed};
    sim.start(5);
    sim.set_tags(4, {{"life", "first"}});
    sim.settle(repair);
    const std::uint32_t before = sim.sees(0, 4).incarnation;
    REQUIRE(before == 2);

    if (when == "before anybody has noticed") {
        sim.kill(4);
    } else if (when == "while it is suspected") {
        sim.kill(4);
        REQUIRE(sim.run_until([&] { return sim.sees(0, 4).suspect; }, 30s));
    } else if (when == "while it is failed") {
        sim.kill(4);
        REQUIRE(sim.run_until([&] { return sim.all_see(4, Status::Failed); }, 40s));
    } else {
        sim.leave(4);
        sim.run_for(12s);
        REQUIRE(sim.process(4) == ProcessState::Left);
    }
    sim.boot(4);
    sim.join(4, {0});
    sim.settle(repair);
    // It learned its previous incarnation and exceeded it.
    CHECK(sim.node(4).incarnation() > before);
    sim.run_for(1min);
    CHECK(sim.converged());
}

TEST_CASE("Restart: a failed member rejoins without a join address") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(4);
    sim.kill(3);
    sim.run_for(GENERATE(1min, 5min));
    sim.boot(3);
    // The others find it through their reconnect lists, without a join.
    sim.settle(20min);
}

TEST_CASE("Restart: a member that left is accepted at a new address immediately") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(5);
    const Endpoint old = sim.endpoint(4);
    sim.set_tags(4, {{"life", "first"}});
    sim.settle(repair);
    sim.leave(4);
    sim.run_for(12s);
    REQUIRE(sim.run_until([&] { return sim.all_see(4, Status::Left); }, repair));
    sim.move(4);
    sim.boot(4);
    sim.join(4, {0});
    CHECK(sim.run_until([&] { return sim.sees(0, 4).endpoint == sim.endpoint(4); }, 2s));
    sim.settle(repair);
    CHECK(sim.sees(0, 4).endpoint == sim.endpoint(4));
    CHECK(sim.sees(0, 4).endpoint != old);
}

TEST_CASE("Restart: a returning member refutes a leave that only one peer still stores") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Options options = lan();
    options.node.swim.push_pull_interval = 0s;
    options.node.swim.gossip_to_the_dead_time = 1s;
    Sim sim{seed, options};
    sim.start(4);
    // n1 acts like Serf: it keeps left members, and does not correct peers with stale state.
    const HostId serf = 1;
    sim.config(serf).swim.correct_stale = false;
    sim.config(serf).swim.gossip_to_the_dead_time = 24h;
    sim.restart(serf);
    sim.join(serf, {0});
    sim.settle(repair);
    sim.leave(3);
    sim.run_for(1min);
    REQUIRE(sim.all_see(3, Status::Left));
    sim.config(3).swim.probe_interval = 0s;  // the acks would carry the update
    sim.boot(3);
    sim.join(3, {0});
    sim.run_for(5s);
    REQUIRE(sim.sees(serf, 3, Status::Left));
    REQUIRE(sim.sees(0, 3, Status::Alive));
    sim.join(serf, {0});
    sim.settle(5s);
}

TEST_CASE("Restart: a member that joins just afterwards does not hold the restarted one out") {
    const auto seed = GENERATE(from_range(seeds(5)));
    Options options = lan();
    options.node.cluster.retry_first = 1h;  // otherwise n0 might reconnect to n4 just then
    Sim sim{seed, options};
    sim.start(5);
    sim.kill(3);
    sim.run_for(2min);
    sim.hold_out(4);
    sim.kill(4);
    sim.run_for(20s);
    REQUIRE(sim.run_until(
        [&] { return sim.all_see(3, Status::Failed) && sim.all_see(4, Status::Failed); }, 1min));
    // n0 sees n4 alive, but has not learned of its restart. Another update arrives, and then n5
    // joins.
    Bytes back;
    sim.filter([&](const SentDatagram& passage) {
        carries<swim::Alive>(passage.packet, [&](const swim::Alive& alive) {
            if (back.empty() && alive.node == sim.name(4) &&
                alive.incarnation > sim.sees(0, 4).incarnation) {
                encode(alive, back);
            }
            return false;
        });
        const HostId to = passage.to.value_or(0);
        return (to == 0 || to == 5) && carries<swim::User>(passage.packet);
    });
    sim.boot(4);
    sim.join(4, {0});
    REQUIRE(sim.run_until([&] { return !back.empty(); }, 1s));
    sim.inject(0, sim.endpoint(4), back);
    sim.force_leave(0, sim.name(3), /*prune=*/false);
    sim.boot(sim.add());
    sim.join(5, {0});
    REQUIRE(sim.run_until([&] { return sim.sees(5, 4, Status::Failed); }, 1s));
    sim.filter({});
    sim.join(5, {4});
    sim.run_for(1s);
    CHECK(sim.sees(5, 4, Status::Alive));
}

TEST_CASE("Restart: a failed member is accepted at a new address once SWIM has reaped it") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(5);
    const Endpoint old = sim.endpoint(4);
    sim.kill(4);
    REQUIRE(sim.run_until([&] { return sim.all_see(4, Status::Failed); }, 40s));
    sim.move(4);
    sim.boot(4);
    sim.join(4, {0});
    sim.run_for(10s);
    CHECK(sim.sees(0, 4, Status::Failed));
    CHECK(sim.sees(0, 4).endpoint == old);
    CHECK_FALSE(sim.host(0).conflicts.empty());
    sim.settle(repair);
    CHECK(sim.sees(0, 4).endpoint == sim.endpoint(4));
}

TEST_CASE("Restart: a replacement at a new address knows when the members accept it") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const auto last = GENERATE(as<HostId>{}, 1U, 4U);
    const bool is_failure_detected = GENERATE(false, true);
    CAPTURE(last, is_failure_detected);
    Sim sim{seed};
    sim.start(last + 1);
    const Endpoint old = sim.endpoint(last);
    sim.kill(last);
    if (is_failure_detected)
        REQUIRE(sim.run_until([&] { return sim.all_see(last, Status::Failed); }, 40s));
    sim.move(last);
    sim.boot(last);
    sim.join(last, {0});
    sim.run_for(10s);
    const auto& holder = sim.node(last).name_holder();
    REQUIRE(sim.sees(0, last).endpoint == old);
    REQUIRE(holder);
    CHECK(holder->address == old.plain());
    CHECK_FALSE(holder->released_at);

    sim.settle(repair);
    sim.run_for(5s);
    CHECK(holder->released_at);
    CHECK_FALSE(sim.node(0).name_holder());
}

TEST_CASE("Restart: a member does not take its own previous run for another host") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const std::string how = GENERATE("crash", "leave and move", "move while running");
    CAPTURE(how);
    Sim sim{seed};
    sim.start(3);
    if (how == "move while running") {
        sim.set_advertise(2, sim.add_address(2));
    } else {
        if (how == "crash") {
            sim.kill(2);
        } else {
            sim.leave(2);
            sim.run_for(12s);
            sim.move(2);
        }
        sim.boot(2);
        sim.join(2, {0});
    }
    sim.settle(repair);
    sim.run_for(60s);
    CHECK_FALSE(sim.node(2).name_holder());
}

TEST_CASE("Restart: a failed member's name can be reused after the dead-node reclaim time") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Options options = lan();
    options.node.swim.dead_node_reclaim_time = 5s;
    Sim sim{seed, options};
    sim.start(5);
    sim.kill(4);
    REQUIRE(sim.run_until([&] { return sim.all_see(4, Status::Failed); }, 40s));
    sim.run_for(6s);
    sim.move(4);
    sim.boot(4);
    sim.join(4, {0});
    sim.settle(repair);
}

TEST_CASE("Address change: a member that has no peers yet can be joined at its new address") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(3);
    const HostId host = sim.add();
    sim.set_seeds(host, {});
    sim.boot(host);
    const Endpoint moved = sim.add_address(host);
    sim.set_advertise(host, moved);
    CHECK(sim.sees(host, host, Status::Alive));
    CHECK(sim.sees(host, host).endpoint == moved);
    sim.join(host, {0});
    REQUIRE(sim.run_until([&] { return sim.all_see(host, Status::Alive); }, repair));
    CHECK(sim.sees(2, host).endpoint == moved);
}

TEST_CASE("Address change: peers follow a running member to its new address") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(5);
    const Endpoint moved = sim.add_address(4);
    sim.set_advertise(4, moved);
    const auto follows = [&](HostId host) {
        return sim.sees(host, 4, Status::Alive) && sim.sees(host, 4).endpoint == moved;
    };
    CHECK(sim.run_until(
        [&] { return follows(0) && follows(1) && follows(2) && follows(3) && follows(4); },
        repair));
}

TEST_CASE("Restart: a member of a large cluster does not gossip the list that it fetches") {
    const auto seed = GENERATE(from_range(seeds(1)));
    Sim sim{seed};
    sim.start(160);
    sim.run_for(20s);
    const std::uint32_t before = sim.sees(0, 1).incarnation;
    sim.stop_for_restart(1);
    sim.boot(1);
    sim.run_for(100ms);
    CHECK(sim.node(1).stats().member_queue <= 1);
    sim.settle(repair);
    CHECK(sim.sees(0, 1).incarnation > before);
    CHECK(sim.count(Status::Failed) == 0);
}

}  // namespace
}  // namespace muster::sim
