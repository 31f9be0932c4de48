// The repair of missed gossip (docs/internals/repair.md), among whole nodes.
#include <algorithm>

#include "swim/wire/repair_messages.h"
#include "tests/sim/event_delays.h"
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

// Periodic push/pulls are too rare to deliver anything in these tests.
Options with_rare_push_pulls() {
    Options options = lan();
    options.node.swim.push_pull_interval = 10000h;
    return options;
}

// Starts a cluster and waits until the joins are no longer offered.
void start_idle(Sim& sim, std::size_t members) {
    sim.start(members);
    sim.run_for(20s);
}

bool has_offer(BytesView packet) {
    const auto offers = [](const auto& message) { return !message.have.empty(); };
    return carries<swim::Ping>(packet, offers) || carries<swim::Ack>(packet, offers);
}

bool has_repair_message(BytesView packet) {
    return carries<swim::User>(
        packet, [](const swim::User& user) { return swim::is_repair_message(user.payload); });
}

// Makes `host` miss every broadcast of the next second, in which gossip spreads one.
void miss_gossip(Sim& sim, HostId host) {
    sim.filter([host, end = sim.now() + 1s](const SentDatagram& sent) {
        return sent.to == host && sent.at < end &&
               (gossips(sent.packet) || carries<swim::User>(sent.packet));
    });
}

std::size_t deliveries(const Sim& sim, HostId host, BytesView event_name) {
    const auto& events = sim.host(host).user_events;
    return static_cast<std::size_t>(
        std::ranges::count_if(events, [&](const auto& event) { return event.name == event_name; }));
}

swim::RepairCounts repair_counts(const Sim& sim, HostId host) {
    return sim.node(host).stats().repair.counts;
}

TEST_CASE("Repair: it delivers an event, a tag change and a leave that gossip missed") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed, with_rare_push_pulls()};
    start_idle(sim, 6);
    const std::uint64_t fallbacks = repair_counts(sim, 5).fallbacks;

    miss_gossip(sim, 5);
    REQUIRE(sim.user_event(0, "deploy", "v1"));
    REQUIRE(sim.set_tags(1, {{"role", "web"}}));
    sim.run_for(900ms);
    REQUIRE(deliveries(sim, 5, "deploy") == 0);
    REQUIRE_FALSE(sim.converged());
    sim.settle(3s);
    sim.run_for(10s);
    CHECK(deliveries(sim, 5, "deploy") == 1);

    sim.filter([](const SentDatagram& sent) {
        return sent.to == 5U && carries<swim::Dead>(sent.packet) &&
               !has_repair_message(sent.packet);
    });
    sim.leave(2);
    sim.run_for(6s);
    CHECK(sim.sees(5, 2, Status::Left));
    CHECK(sim.count(Status::Failed) == 0);
    CHECK(repair_counts(sim, 5).fallbacks == fallbacks);
}

TEST_CASE("Repair: no event takes over 5 s to reach 50 members") {
    const auto seed = GENERATE(from_range(seeds(1)));
    const double loss = GENERATE(0.0, 0.1);
    CAPTURE(loss);
    Sim sim{seed};
    sim.start(50);
    sim.set_loss(loss);
    const std::vector<Duration> delays = event_delays(sim, 200, 10s);
    CHECK(*std::ranges::max_element(delays) / 1ms <= 5000);
}

TEST_CASE("Repair: an idle cluster sends no repair messages") {
    const auto seed = GENERATE(from_range(seeds(2)));
    Sim sim{seed};
    start_idle(sim, 6);
    std::size_t packets = 0;
    sim.tap([&](const SentDatagram& sent) {
        packets += one_if(has_offer(sent.packet) || has_repair_message(sent.packet));
    });
    REQUIRE(sim.user_event(0, "deploy", ""));
    sim.run_for(13s);
    CHECK(packets > 0);
    packets = 0;
    sim.run_for(3min);
    CHECK(packets == 0);
}

TEST_CASE("Repair: a member without repair is never sent a repair message") {
    const auto seed = GENERATE(from_range(seeds(2)));
    Sim sim{seed, with_rare_push_pulls()};
    sim.start(4);
    const HostId older = sim.add();
    sim.config(older).swim.repair = false;
    std::size_t packets = 0;
    sim.tap([&](const SentDatagram& sent) {
        packets += one_if(sent.from == older && has_offer(sent.packet));
        packets +=
            one_if((sent.from == older || sent.to == older) && has_repair_message(sent.packet));
    });
    sim.boot(older);
    sim.join(older, {0});
    sim.settle(10s);
    miss_gossip(sim, 3);
    REQUIRE(sim.user_event(older, "deploy", ""));
    sim.run_for(10s);
    CHECK(deliveries(sim, 3, "deploy") == 1);
    CHECK(packets == 0);
}

TEST_CASE("Repair: events from before a join are not delivered and cause no push/pulls (R1)") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed, with_rare_push_pulls()};
    start_idle(sim, 4);
    REQUIRE(sim.user_event(0, "old", ""));
    sim.run_for(20s);
    REQUIRE(sim.user_event(0, "recent", ""));
    sim.run_for(2s);
    sim.start(1);
    sim.run_for(1min);
    CHECK(sim.host(4).user_events.empty());
    for (HostId host = 0; host < 5; ++host)
        CHECK(repair_counts(sim, host).fallbacks == 0);
}

TEST_CASE("Repair: an event is repaired although the member's event clock is up to date (R2)") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const bool same_time = GENERATE(false, true);
    Sim sim{seed, with_rare_push_pulls()};
    start_idle(sim, 6);
    miss_gossip(sim, 5);
    REQUIRE(sim.user_event(0, "missed", ""));
    if (same_time) {
        REQUIRE(sim.user_event(5, "own", ""));
    } else {
        sim.run_for(1s);
        REQUIRE(sim.user_event(0, "later", ""));
    }
    sim.run_for(4s);
    CHECK(deliveries(sim, 5, "missed") == 1);
}

TEST_CASE("Repair: a failure verdict is not repaired after a partition has healed (R3)") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    start_idle(sim, 6);
    sim.partition({0, 1, 2}, {3, 4, 5});
    REQUIRE(sim.run_until([&] { return sim.sees(0, 3, Status::Failed); }, 1min));
    std::size_t accusations = 0;
    sim.tap([&](const SentDatagram& sent) {
        accusations +=
            one_if(has_repair_message(sent.packet) &&
                   (carries<swim::Suspect>(sent.packet) || carries<swim::Dead>(sent.packet)));
    });
    sim.run_for(1s);
    sim.heal();
    sim.settle(repair);
    CHECK(accusations == 0);
}

TEST_CASE("Repair: a query is not repaired (R4)") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    start_idle(sim, 6);
    std::size_t received = 0;
    sim.watch([&](HostId host, const Effects& effects) {
        received += host == 5 ? effects.queries.size() : 0;
    });
    std::size_t offers = 0;
    sim.tap([&](const SentDatagram& sent) { offers += one_if(has_offer(sent.packet)); });
    miss_gossip(sim, 5);
    cluster::QueryRequest request;
    request.name = "load";
    request.timeout = 500ms;
    REQUIRE(sim.query(0, request));
    sim.run_for(15s);
    CHECK(received == 0);
    CHECK(offers == 0);
}

TEST_CASE("Repair: a paused member does not offer the alive message of a reaped member (R5)") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    start_idle(sim, 5);
    REQUIRE(sim.set_tags(4, {{"role", "web"}}));
    sim.run_for(2s);
    sim.suspend(3);
    sim.leave(4);
    sim.run_for(10s);
    if (sim.running(4))
        sim.kill(4);
    sim.run_for(1min);
    const TimePoint woke = sim.now();
    sim.wake_up(3);
    sim.run_for(30s);
    for (HostId host = 0; host < 3; ++host)
        CHECK(sim.first(host, 4, Status::Alive, woke) == never);
}

TEST_CASE("Repair: an event that came by push/pull is requested only once (R6)") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed, with_rare_push_pulls()};
    start_idle(sim, 6);
    const std::uint64_t wants = repair_counts(sim, 5).wants;
    miss_gossip(sim, 5);
    REQUIRE(sim.user_event(0, "deploy", ""));
    sim.join(0, {5});
    sim.run_for(900ms);
    REQUIRE(deliveries(sim, 5, "deploy") == 1);
    sim.run_for(15s);
    // The join's intent was missed too, and may be offered separately.
    CHECK(repair_counts(sim, 5).wants - wants <= 2);
    CHECK(deliveries(sim, 5, "deploy") == 1);
}

TEST_CASE("Repair: a member without UDP receives and spreads events and tags within seconds") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const bool coalesce = GENERATE(false, true);
    Sim sim{seed, with_rare_push_pulls()};
    start_idle(sim, 12);
    const HostId blocked = 11;
    sim.filter(
        [&](const SentDatagram& sent) { return sent.from == blocked || sent.to == blocked; });
    REQUIRE(sim.user_event(0, "in", "", coalesce));
    REQUIRE(sim.user_event(blocked, "out", "", coalesce));
    REQUIRE(sim.set_tags(0, {{"role", "web"}}));
    REQUIRE(sim.set_tags(blocked, {{"role", "db"}}));
    sim.run_for(4s);
    for (HostId host = 0; host < blocked; ++host)
        CHECK(deliveries(sim, host, "out") == 1);
    CHECK(deliveries(sim, blocked, "in") == 1);
    CHECK(sim.converged());
    // One member fetches the event and gossips it with its original ID, so the others need not.
    sim.run_for(20s);
    std::uint64_t fallbacks = 0;
    for (HostId host = 0; host < sim.size(); ++host)
        fallbacks += repair_counts(sim, host).fallbacks;
    CHECK(fallbacks <= 5);
    CHECK(sim.count(Status::Failed) == 0);
}

TEST_CASE("Repair: it gets past a small MTU, and reports it") {
    const auto seed = GENERATE(from_range(seeds(2)));
    const bool small_mtu = GENERATE(true, false);
    Options options = with_rare_push_pulls();
    options.node.swim.compression = false;
    Sim sim{seed, options};
    start_idle(sim, 4);
    for (HostId host = 0; small_mtu && host < 3; ++host) {
        sim.network().link(host, 3).mtu = 1252;
        sim.network().link(3, host).mtu = 1252;
    }
    for (std::size_t burst = 1; burst <= 12; ++burst) {
        if (!small_mtu)
            miss_gossip(sim, 3);
        // This keeps gossip busy, so that no large event is sent directly, in a small packet.
        REQUIRE(sim.user_event(0, "small", ""));
        for (int i = 0; i < 3; ++i)
            REQUIRE(sim.user_event(0, "large", Bytes(400, 'x')));
        sim.run_for(5s);
        CHECK(deliveries(sim, 3, "large") == 3 * burst);
    }
    const auto loss = sim.node(3).stats().repair.large_packet_loss;
    REQUIRE(loss.has_value() == small_mtu);
    CHECK((!loss || loss->lost_size == 1400));
    sim.run_for(16min);
    CHECK_FALSE(sim.node(3).stats().repair.large_packet_loss);
}

TEST_CASE("Repair: fallbacks are rarer in a large cluster") {
    const auto seed = GENERATE(from_range(seeds(1)));
    Sim sim{seed, with_rare_push_pulls()};
    start_idle(sim, 160);
    const HostId blocked = 1;
    sim.filter(
        [&](const SentDatagram& sent) { return sent.from == blocked || sent.to == blocked; });
    const std::uint64_t before = repair_counts(sim, blocked).fallbacks;
    for (int i = 0; i < 12; ++i) {
        REQUIRE(sim.user_event(0, "deploy", ""));
        sim.run_for(2s);
    }
    CHECK(repair_counts(sim, blocked).fallbacks - before <= 3);  // one every 8 s
    CHECK(deliveries(sim, blocked, "deploy") >= 8);
}

}  // namespace
}  // namespace muster::sim
