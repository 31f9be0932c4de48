// How a single node sends and applies updates. A cluster converges even if one of these rules is
// broken, because repair and push/pull make up for it. So these tests check the immediate effect.
#include <set>
#include <utility>

#include "swim/formulas.h"
#include "swim/wire/codec.h"
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

// Returns a suspect or dead message about `subject`, as reported by n1.
Bytes failure_report(const Sim& sim, HostId subject, std::uint32_t incarnation, bool dead) {
    Bytes packet;
    if (dead)
        swim::encode(swim::Dead{incarnation, sim.name(subject), sim.name(1)}, packet);
    else
        swim::encode(swim::Suspect{incarnation, sim.name(subject), sim.name(1)}, packet);
    return packet;
}

// Returns true if `host` sent this datagram to announce its current incarnation.
bool announces_self(const Sim& sim, const SentDatagram& sent, HostId host) {
    return sent.from == host && carries<swim::Alive>(sent.packet, [&](const swim::Alive& alive) {
               return alive.node == sim.name(host) &&
                      alive.incarnation == sim.node(host).incarnation();
           });
}

// Probes carry broadcasts too, and they shuffle the member list.
Options without_probes() {
    Options options = lan();
    options.node.swim.probe_interval = 0s;
    return options;
}

TEST_CASE("Membership: a suspect or dead message for an older incarnation is ignored") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const bool dead = GENERATE(false, true);
    CAPTURE(dead);
    Sim sim{seed};
    sim.start(3);
    const Bytes stale = failure_report(sim, 2, sim.node(2).incarnation(), dead);
    REQUIRE(sim.set_tags(2, {{"role", "web"}}));
    sim.settle(repair);

    sim.inject(0, sim.endpoint(1), stale);
    CHECK(sim.sees(0, 2, Status::Alive));
    CHECK_FALSE(sim.sees(0, 2).suspect);
}

TEST_CASE("Membership: a delayed alive message does not revive a member that has left") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(3);
    Bytes delayed;
    sim.tap([&](const SentDatagram& sent) {
        if (announces_self(sim, sent, 2))
            delayed = sent.packet;
    });
    REQUIRE(sim.set_tags(2, {{"role", "web"}}));
    sim.run_for(5s);
    REQUIRE_FALSE(delayed.empty());
    sim.leave(2);
    REQUIRE(sim.run_until([&] { return sim.sees(0, 2, Status::Left); }, 15s));

    sim.inject(0, sim.endpoint(1), delayed);
    CHECK(sim.sees(0, 2, Status::Left));
}

TEST_CASE("Membership: a refutation is broadcast while other broadcasts are queued") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const bool dead = GENERATE(false, true);
    CAPTURE(dead);
    Sim sim{seed};
    sim.start(3);
    bool announced = false;
    sim.tap([&](const SentDatagram& sent) { announced |= announces_self(sim, sent, 0); });
    const std::uint32_t incarnation = sim.node(0).incarnation();
    REQUIRE(sim.user_event(0, "deploy", ""));
    REQUIRE(sim.node(0).stats().event_queue == 1);

    sim.inject(0, sim.endpoint(1), failure_report(sim, 0, incarnation, dead));
    sim.run_for(sim.config(0).swim.gossip_interval);
    CHECK(sim.node(0).incarnation() == incarnation + 1);
    CHECK(announced);
}

TEST_CASE("PushPull: a new member knows all members as soon as its join completes") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(3);
    const HostId joiner = sim.add();
    sim.boot(joiner);
    const auto request = sim.join(joiner, {0});
    REQUIRE(sim.run_until([&] { return sim.outcome(request) != nullptr; }, 5s));
    for (HostId host = 0; host < joiner; ++host)
        CHECK(sim.sees(joiner, host, Status::Alive));
}

TEST_CASE("PushPull: a member starts one when packets arrive again after a silence") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const auto [silence, expected] = GENERATE(table<Duration, std::uint64_t>({{1s, 0}, {6s, 1}}));
    Options options = lan();
    options.node.swim.push_pull_interval = 10000h;  // no periodic one is counted
    Sim sim{seed, options};
    sim.start(3);
    sim.run_for(20s);
    // TCP pings keep all members alive, so there is no reconnect either.
    sim.filter([](const SentDatagram& sent) { return sent.to == HostId{0}; });
    sim.run_for(silence);
    const std::uint64_t before = sim.node(0).stats().push_pulls;

    sim.filter({});
    sim.run_for(3s);
    CHECK(sim.node(0).stats().push_pulls - before == expected);
}

TEST_CASE("Node: after a restart at a new address, it rejoins its seeds when it announces itself") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Options options = lan();
    options.disks = true;
    Sim sim{seed, options};
    sim.start(3);
    sim.kill(2);
    sim.run_for(2min);  // SWIM reaps it, so the peers ignore the leave of its old address
    sim.move(2);
    sim.set_seeds(2, {0});
    sim.boot(2);
    TimePoint last_lookup{};
    sim.watch([&](HostId host, const Effects& effects) {
        if (host == 2 && effects.resolve_seeds)
            last_lookup = sim.now();
    });
    const auto has_moved = [&] { return sim.sees(0, 2).endpoint == sim.endpoint(2); };
    REQUIRE(sim.run_until(has_moved, 10s));
    CHECK(last_lookup >= sim.now() - sim.config(2).swim.gossip_interval);
}

TEST_CASE("Gossip: the extra round sends half of an update's copies") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed, without_probes()};
    sim.start(9);
    std::multiset<TimePoint> copies;
    sim.tap([&](const SentDatagram& sent) {
        if (announces_self(sim, sent, 0))
            copies.insert(sent.at);
    });
    // The last copy of this update is sent in a regular round, so the next one is not imminent.
    REQUIRE(sim.set_tags(0, {{"turn", "1"}}));
    CHECK(std::exchange(copies, {}).size() == 8);  // the direct copies
    const unsigned limit = swim::retransmit_limit(sim.config(0).swim.retransmit_mult, 9);
    REQUIRE(sim.run_until([&] { return copies.size() == limit; }, 5s));
    sim.run_for(sim.config(0).swim.gossip_interval / 2);
    copies.clear();

    REQUIRE(sim.set_tags(0, {{"turn", "2"}}));
    CHECK(std::exchange(copies, {}).size() == 8);
    sim.run_for(5s);
    REQUIRE(copies.size() == limit);
    CHECK(copies.count(*copies.begin()) == limit / 2);
}

TEST_CASE("Gossip: successive rounds rotate through all members") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed, without_probes()};
    sim.start(9);
    std::set<HostId> recipients;
    bool is_gossip = false;
    sim.tap([&](const SentDatagram& sent) {
        if (is_gossip && sent.to && announces_self(sim, sent, 0))
            recipients.insert(*sent.to);
    });
    // Each update has four copies.
    for (const char* turn : {"1", "2"}) {
        is_gossip = false;  // the direct copies reach every member
        REQUIRE(sim.set_tags(0, {{"turn", turn}}));
        is_gossip = true;
        sim.run_for(5s);
    }
    CHECK(recipients.size() == 8);
}

TEST_CASE("Prober: a suspect is still probed when probe slots are off") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Options options = lan();
    options.node.swim.probe_slots = false;
    Sim sim{seed, options};
    sim.start(2);
    sim.kill(1);
    REQUIRE(sim.run_until([&] { return sim.sees(0, 1).suspect; }, 5s));
    const std::uint64_t probes = sim.node(0).stats().probes.begun;
    REQUIRE(sim.run_until([&] { return sim.sees(0, 1, Status::Failed); }, 1min));
    CHECK(sim.node(0).stats().probes.begun > probes);
}

}  // namespace
}  // namespace muster::sim
