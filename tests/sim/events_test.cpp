// User events are delivered to every member exactly once, despite network faults.
#include <map>
#include <utility>

#include "agent/sim/invariants.h"
#include "swim/wire/repair_messages.h"
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

// Returns how often `host` delivered an event with this name, over all its runs.
std::size_t times_delivered(const Sim& sim, HostId host, BytesView name) {
    std::size_t times = 0;
    for (const cluster::IncomingEvent& event : sim.host(host).user_events)
        times += one_if(event.name == name);
    return times;
}

bool all_told(const Sim& sim, BytesView name) {
    for (HostId host = 0; host < sim.size(); ++host)
        if (times_delivered(sim, host, name) == 0)
            return false;
    return true;
}

void check_told_once(const Sim& sim, BytesView name) {
    for (HostId host = 0; host < sim.size(); ++host) {
        CAPTURE(host, name);
        CHECK(times_delivered(sim, host, name) == 1);
    }
}

bool carries_event(BytesView packet, BytesView name) {
    return carries<swim::User>(packet,
                               [&](const swim::User& user) { return user.payload.contains(name); });
}

// A copy that a member requested through repair is not gossip, and has a rate limit of its own.
bool gossips_event(BytesView packet, BytesView name) {
    const auto is_repair = [](const swim::User& user) {
        return swim::is_repair_message(user.payload);
    };
    return carries_event(packet, name) && !carries<swim::User>(packet, is_repair);
}

TEST_CASE("User events: one reaches its sender at once, most in a second, and all eventually") {
    std::size_t soon = 0;
    const auto run = seeds(5);
    for (const std::uint64_t seed : run) {
        Sim sim{seed};
        sim.start(12);
        REQUIRE(sim.user_event(3, "deploy", "v1"));
        CHECK(times_delivered(sim, 3, "deploy") == 1);
        sim.run_for(1s);
        for (HostId host = 0; host < 12; ++host)
            soon += times_delivered(sim, host, "deploy");
        sim.run_for(repair);
        check_told_once(sim, "deploy");
    }
    CAPTURE(soon, run.size());
    CHECK(soon * 100 >= 12 * run.size() * 95);
}

TEST_CASE("User events: a burst from one member is delivered in order") {
    Sim sim{1};
    sim.start(2);
    const std::vector<Bytes> fired{"v1", "v2", "v3", "v4", "v5"};
    for (const Bytes& name : fired)
        REQUIRE(sim.user_event(0, name, ""));
    sim.run_for(5s);
    std::vector<Bytes> heard;
    for (const cluster::IncomingEvent& event : sim.host(1).user_events)
        heard.push_back(event.name);
    CHECK(heard == fired);
}

// A packet carries the longest message first.
TEST_CASE("User events: a burst of mixed sizes is delivered in order") {
    const std::vector<Bytes> payloads =
        GENERATE(std::vector<Bytes>{"a longer payload", "", "short"},
                 std::vector<Bytes>{"", "short", "a longer payload"});
    for (const std::uint64_t seed : seeds(3)) {
        Sim sim{seed};
        sim.start(5);
        for (const Bytes& payload : payloads)
            REQUIRE(sim.user_event(0, "deploy", payload));
        sim.run_for(5s);
        for (HostId host = 0; host < 5; ++host) {
            CAPTURE(seed, host);
            std::vector<Bytes> heard;
            for (const cluster::IncomingEvent& event : sim.host(host).user_events)
                heard.push_back(event.payload);
            CHECK(heard == payloads);
        }
    }
}

// For ten seconds, tag updates fill the packets and leave no room for an event of this size.
TEST_CASE("User events: a backlog of tag updates does not delay an event") {
    std::size_t soon = 0;
    const auto run = seeds(3);
    for (const std::uint64_t seed : run) {
        Sim sim{seed};
        sim.start(40);
        for (HostId host = 0; host < sim.size(); ++host)
            REQUIRE(sim.set_tags(host, {{"long", std::string(450, 'x')}}));
        sim.run_for(100ms);
        REQUIRE(sim.user_event(3, "deploy", std::string(400, 'x')));
        sim.run_for(2s);
        for (HostId host = 0; host < sim.size(); ++host)
            soon += times_delivered(sim, host, "deploy");
    }
    CAPTURE(soon, run.size());
    CHECK(soon * 100 >= 40 * run.size() * 95);
}

// Members forget an event after 512 newer ones, and gossip has limited throughput.
TEST_CASE("User events: every accepted event reaches all members, even in a flood") {
    const auto [senders, size, pause] = GENERATE(table<HostId, std::size_t, Duration>({
        {1, 10, 0ms},
        {1, 100, 5ms},
        {1, 300, 20ms},
        {3, 200, 10ms},
    }));
    CAPTURE(senders, size, pause);
    Sim sim{1};
    sim.start(5);
    std::size_t taken = 0;
    for (int i = 0; i < 900; ++i) {
        for (HostId host = 0; host < senders; ++host) {
            const Bytes name = std::to_string(host) + "-" + std::to_string(i);
            taken += one_if(sim.user_event(host, name, Bytes(size, 'x')).has_value());
        }
        sim.run_for(pause);
    }
    sim.run_for(repair);
    CHECK(taken >= 256);
    for (HostId host = 0; host < sim.size(); ++host) {
        CAPTURE(host);
        CHECK(sim.host(host).user_events.size() == taken);
        CHECK(sim.node(host).stats().missed_events == 0);
    }
    CHECK(sim.user_event(0, "later", ""));
}

// Newer events have priority, so the first ones wait behind all later ones.
TEST_CASE("User events: a continuous stream does not starve earlier events") {
    for (const std::uint64_t seed : seeds(20)) {
        CAPTURE(seed);
        Sim sim{seed};
        sim.start(5);
        std::size_t taken = 0;
        const auto fire = [&](int many, std::size_t size, Duration pause) {
            for (int i = 0; i < many; ++i) {
                const Bytes name = std::to_string(size) + "-" + std::to_string(i);
                taken += one_if(sim.user_event(0, name, Bytes(size, 'x')).has_value());
                sim.run_for(pause);
            }
        };
        fire(900, 10, 1ms);
        fire(800, 100, 5ms);
        fire(500, 300, 20ms);
        sim.run_for(repair);
        for (HostId host = 0; host < sim.size(); ++host) {
            CAPTURE(host);
            CHECK(sim.host(host).user_events.size() == taken);
        }
    }
}

// Newer events are sent first, so a queue of constant length could hold the oldest one forever.
TEST_CASE("User events: a flood is throttled before the oldest queued event becomes too old") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(3);
    const std::size_t buffer = sim.config(0).cluster.event_buffer;
    const Bytes payload(100, 'x');
    std::size_t newer = 0;
    std::size_t newer_at_last_copy = 0;
    sim.tap([&](const SentDatagram& sent) {
        if (sent.from == 0 && gossips_event(sent.packet, "first"))
            newer_at_last_copy = newer;
    });
    REQUIRE(sim.user_event(0, "first", payload));
    for (const TimePoint end = sim.now() + 1min; newer <= buffer && sim.now() < end;)
        if (sim.user_event(0, "later", payload))
            ++newer;
        else
            sim.run_for(10ms);
    REQUIRE(newer > buffer);
    REQUIRE(sim.run_until([&] { return sim.node(0).stats().event_queue == 0; }, 1min));
    CHECK(newer_at_last_copy >= buffer / 2);
    CHECK(newer_at_last_copy <= 3 * buffer / 4);
}

TEST_CASE("User events: a refusal names a wait that suffices, and is not far too long") {
    const auto seed = GENERATE(from_range(seeds(2)));
    const std::size_t members = GENERATE(2U, 3U, 5U, 12U);
    const std::size_t size = GENERATE(3U, 400U);
    const bool is_mixed = GENERATE(false, true);
    CAPTURE(seed, members, size, is_mixed);
    Sim sim{seed};
    sim.start(members);
    sim.run_for(30s);
    std::size_t sent = 0;
    const auto send = [&] {
        return sim.user_event(0, "e", Bytes(is_mixed ? ++sent * 37 % size : size, 'x'));
    };
    for (int burst = 0; burst < 3; ++burst) {
        for (int events = 0; send(); ++events)
            REQUIRE(events < 1000);
        const std::string refusal = sim.last_rejection();
        CAPTURE(burst, refusal);
        const Duration wait = std::stoi(refusal.substr(refusal.find("; wait ") + 7)) * 1ms;
        sim.run_for(wait / 3);
        if (burst == 0 && wait > 1s)
            CHECK_FALSE(send());
        sim.run_for(wait - wait / 3);
        CHECK(send());
    }
}

TEST_CASE("User events: a lone member can send any number of events") {
    Sim sim{1};
    sim.start(1);
    for (int i = 0; i < 2000; ++i)
        CHECK(sim.user_event(0, std::to_string(i), ""));
}

TEST_CASE("User events: delivery is exactly once under loss and duplication") {
    const auto seed = GENERATE(from_range(seeds(5)));
    Sim sim{seed};
    const Invariants invariants(sim);
    sim.start(8);
    sim.set_loss(0.3);
    sim.network().link().duplication = 0.3;
    sim.network().link().delay_mean = 20ms;
    Random random(seed);
    std::vector<Bytes> names;
    for (int i = 0; i < 20; ++i) {
        names.push_back("event-" + std::to_string(i));
        const auto host = static_cast<HostId>(random.below(sim.size()));
        REQUIRE(sim.user_event(host, names.back(), ""));
        sim.run_for(random.below(Duration(500ms)));
    }
    sim.set_loss(0);
    sim.run_for(repair);
    for (const Bytes& name : names)
        check_told_once(sim, name);
    CHECK_THAT(invariants.broken(), Catch::Equals(std::vector<std::string>{}));
}

TEST_CASE("User events: the other side of a partition receives them once after it heals") {
    const auto seed = GENERATE(from_range(seeds(5)));
    Sim sim{seed};
    const Invariants invariants(sim);
    sim.start(6);
    sim.partition({0, 1, 2}, {3, 4, 5});
    REQUIRE(sim.user_event(0, "here", ""));
    REQUIRE(sim.user_event(4, "there", ""));
    sim.run_for(2min);
    for (HostId host = 0; host < 6; ++host) {
        CHECK(times_delivered(sim, host, "here") == (host < 3 ? 1 : 0));
        CHECK(times_delivered(sim, host, "there") == (host < 3 ? 0 : 1));
    }
    sim.heal();
    sim.settle(10min);
    sim.run_for(repair);
    check_told_once(sim, "here");
    check_told_once(sim, "there");
    CHECK_THAT(invariants.broken(), Catch::Equals(std::vector<std::string>{}));
}

// Agents keep rejoining their seeds while a member is missing.
TEST_CASE("User events: a member that rejoins its seeds misses none from the other side") {
    const auto seed = GENERATE(from_range(seeds(3)));
    // In the second case, others joined n0, which never reached a seed itself.
    const auto [here, there, listed] = GENERATE(table<Hosts, Hosts, Hosts>({
        {{0, 1, 2}, {3, 4, 5}, {0, 3}},
        {{0}, {1, 2}, {0, 1}},
    }));
    Sim sim{seed};
    while (sim.size() < here.size() + there.size())
        sim.add();
    for (HostId host = 0; host < sim.size(); ++host) {
        sim.set_seeds(host, listed);
        sim.boot(host);
        sim.run_for(100ms);
    }
    sim.settle(repair);
    sim.run_for(30s);
    sim.partition(here, there);
    REQUIRE(sim.user_event(here.front(), "here", ""));
    REQUIRE(sim.user_event(there.back(), "there", ""));
    sim.run_for(5min);
    sim.heal();
    sim.settle(10min);
    sim.run_for(repair);
    check_told_once(sim, "here");
    check_told_once(sim, "there");
}

TEST_CASE("User events: none is lost when groups that started apart merge through their seeds") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    while (sim.size() < 4)
        sim.add();
    sim.partition({0, 1}, {2, 3});
    for (HostId host = 0; host < sim.size(); ++host) {
        sim.set_seeds(host, Hosts{0, 2});
        sim.boot(host);
        sim.run_for(100ms);
    }
    sim.run_for(30s);
    REQUIRE(sim.user_event(1, "here", ""));
    REQUIRE(sim.user_event(3, "there", ""));
    sim.run_for(5min);
    sim.heal();
    sim.settle(10min);
    sim.run_for(repair);
    check_told_once(sim, "here");
    check_told_once(sim, "there");
}

TEST_CASE("User events: none is lost when a manual join heals a partition") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(4);
    sim.settle(repair);
    sim.partition({0, 1}, {2, 3});
    REQUIRE(sim.user_event(0, "here", ""));
    REQUIRE(sim.user_event(2, "there", ""));
    REQUIRE(sim.run_until([&] { return sim.sees(0, 2, Status::Failed); }, 1min));
    sim.heal();
    sim.join(0, {2});
    sim.settle(repair);
    sim.run_for(repair);
    check_told_once(sim, "here");
    check_told_once(sim, "there");
}

TEST_CASE("User events: push/pull delivers an event that gossip missed") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(5);
    sim.filter([](const SentDatagram& passage) { return carries<swim::User>(passage.packet); });
    for (HostId host = 0; host < 4; ++host)
        sim.block(host, 4, Traffic::Streams);  // a push/pull may be due immediately
    REQUIRE(sim.user_event(0, "deploy", "v1"));
    sim.run_for(1s);
    CHECK(times_delivered(sim, 4, "deploy") == 0);
    sim.heal();
    CHECK(sim.run_until([&] { return all_told(sim, "deploy"); }, repair));
    sim.run_for(repair);
    check_told_once(sim, "deploy");
}

TEST_CASE("User events: a new member receives none from before its join") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(4);
    REQUIRE(sim.user_event(0, "before", ""));
    sim.run_for(1min);
    sim.start(1);
    const HostId seeded = sim.add();
    sim.set_seeds(seeded, {0});
    sim.boot(seeded);
    const HostId fetched = sim.add();
    sim.boot(fetched);
    sim.join(0, {fetched});
    sim.settle(repair);
    REQUIRE(sim.user_event(0, "after", ""));
    sim.run_for(repair);
    for (const HostId host : {HostId{4}, seeded, fetched}) {
        CHECK(times_delivered(sim, host, "before") == 0);
        CHECK(times_delivered(sim, host, "after") == 1);
    }
}

TEST_CASE("User events: a lone member gossips only those that follow the next member's join") {
    Sim sim{GENERATE(from_range(seeds(2)))};
    const bool had_peer = GENERATE(false, true);
    CAPTURE(had_peer);
    sim.start(had_peer ? 2 : 1);
    if (had_peer)
        sim.leave(1);
    sim.run_for(20s);
    REQUIRE(sim.user_event(0, "earlier", ""));
    // Gossip would overtake a reply to the join that has to be retransmitted.
    bool is_gossiped = false;
    sim.tap(
        [&](const SentDatagram& sent) { is_gossiped |= carries_event(sent.packet, "earlier"); });
    const HostId joiner = sim.add();
    sim.boot(joiner);
    sim.join(joiner, {0});
    REQUIRE(sim.run_until([&] { return sim.sees(0, joiner, Status::Alive); }, 5s));
    REQUIRE(sim.user_event(0, "later", ""));
    sim.run_for(2s);
    CHECK(times_delivered(sim, joiner, "later") == 1);
    sim.run_for(1min);
    CHECK_FALSE(is_gossiped);
    CHECK(times_delivered(sim, joiner, "earlier") == 0);
}

TEST_CASE("User events: a restart without saved peers or with an empty disk replays none") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Options options = lan();
    options.disks = true;
    Sim sim{seed, options};
    sim.start(4);
    REQUIRE(sim.user_event(0, "before", ""));
    sim.run_for(1min);
    const HostId newcomer = sim.add();
    sim.boot(newcomer);
    sim.run_for(10s);
    sim.set_seeds(newcomer, {0});  // the first run had no seeds
    sim.restart(newcomer);
    sim.settle(repair);
    CHECK(times_delivered(sim, newcomer, "before") == 0);
    // The others reconnect to the failed member, so there is no join.
    sim.kill(3);
    REQUIRE(sim.run_until([&] { return sim.all_see(3, Status::Failed); }, 1min));
    sim.copy_disk(sim.add(), 3);
    const std::size_t heard = times_delivered(sim, 3, "before");
    sim.boot(3);
    sim.settle(3min);
    CHECK(times_delivered(sim, 3, "before") == heard);
}

TEST_CASE("User events: a member with a snapshot receives those from its downtime once") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const bool has_seeds = GENERATE(true, false);
    const Duration look_up = GENERATE(0ms, 20ms, 5s);  // 0 for a literal address
    CAPTURE(has_seeds, look_up.count());
    Options options = lan();
    options.disks = true;
    options.resolver_delay = look_up;
    Sim sim{seed, options};
    sim.start(4);
    if (has_seeds) {
        sim.set_seeds(3, {0});
        sim.restart(3);
        sim.settle(repair);
    }
    REQUIRE(sim.user_event(1, "before", ""));
    sim.run_for(repair);
    sim.kill(3);
    sim.run_for(2s);
    REQUIRE(sim.user_event(1, "between", ""));
    sim.run_for(10s);
    sim.boot(3);
    sim.run_for(repair);
    check_told_once(sim, "before");
    check_told_once(sim, "between");
}

TEST_CASE("User events: a first host that has left catches up only if its cluster finds it") {
    Options options = lan();
    options.disks = true;
    Sim sim{GENERATE(from_range(seeds(3))), options};
    const std::string peers = GENERATE("the same", "rebuilt", "foreign", "joined by hand");
    CAPTURE(peers);
    sim.start(3);
    REQUIRE(sim.user_event(1, "before", ""));
    sim.run_for(10s);
    sim.leave(0);
    REQUIRE(sim.run_until([&] { return !sim.running(0); }, 1min));
    const Hosts others = peers == "foreign" ? Hosts{sim.add(), sim.add()} : Hosts{1, 2};
    sim.kill(1);
    sim.kill(2);
    for (const HostId host : others) {
        if (peers == "rebuilt") {
            sim.copy_disk(sim.add(), host);
            sim.clear_journal(host);
        }
        sim.set_seeds(host, peers == "joined by hand" ? others : Hosts{0, others[0]});
        sim.boot(host);
    }
    sim.run_for(10s);
    for (const char* name : {"missed", "also missed"})
        REQUIRE(sim.user_event(others[0], name, ""));
    sim.run_for(1min);
    sim.boot(0);
    if (peers == "joined by hand")
        sim.join(0, {others[0]});
    REQUIRE(sim.run_until([&] { return sim.sees(0, others[1], Status::Alive); }, repair));
    sim.run_for(5s);
    REQUIRE(sim.user_event(others[0], "after", ""));
    sim.run_for(repair);
    CHECK(times_delivered(sim, 0, "before") == 1);
    CHECK(times_delivered(sim, 0, "missed") == one_if(peers == "the same"));
    CHECK(times_delivered(sim, 0, "also missed") == one_if(peers == "the same"));
    CHECK(times_delivered(sim, 0, "after") == 1);
}

TEST_CASE("User events: one received just before a kill is not delivered again") {
    for (const std::uint64_t seed : seeds(5)) {
        CAPTURE(seed);
        Options options = lan();
        options.disks = true;
        Sim sim{seed, options};
        sim.start(4);
        sim.run_for(repair);
        for (const char* name : {"first", "second", "third"}) {
            REQUIRE(sim.user_event(1, name, ""));
            while (times_delivered(sim, 3, name) == 0)
                sim.run_for(10ms);
            sim.restart(3);
            sim.run_for(
                100ms);  // long enough to receive from the others, but too short for another write
        }
        sim.run_for(repair);
        check_told_once(sim, "first");
        check_told_once(sim, "second");
        check_told_once(sim, "third");
    }
}

TEST_CASE("User events: one that is pending during a restart is delivered once afterwards") {
    const bool later = GENERATE(false, true);  // whether an uncoalesced event follows
    CAPTURE(later);
    for (const std::uint64_t seed : seeds(10)) {
        Options options = lan();
        options.disks = true;
        Sim sim{seed, options};
        sim.start(6);
        REQUIRE(sim.user_event(2, "deploy", "v1", /*coalesce=*/true));
        if (later)
            REQUIRE(sim.user_event(2, "other", ""));
        sim.run_for(900ms);
        REQUIRE(times_delivered(sim, 3, "deploy") == 0);
        sim.restart(3);
        sim.run_for(repair);
        check_told_once(sim, "deploy");
        if (later)
            check_told_once(sim, "other");
    }
}

TEST_CASE("User events: a coalesced burst is delivered as its last event") {
    // Push/pull does not carry the coalesce flag, so a few members may deliver the events
    // uncoalesced.
    std::size_t once = 0;
    const auto run = seeds(3);
    for (const std::uint64_t seed : run) {
        Sim sim{seed};
        sim.start(6);
        for (const char* version : {"v1", "v2", "v3", "v4"}) {
            REQUIRE(sim.user_event(2, "deploy", version, /*coalesce=*/true));
            sim.run_for(100ms);
        }
        sim.run_for(10s);
        for (HostId host = 0; host < 6; ++host) {
            CAPTURE(host);
            REQUIRE(times_delivered(sim, host, "deploy") >= 1);
            once += one_if(times_delivered(sim, host, "deploy") == 1 &&
                           sim.host(host).user_events.back().payload == "v4");
        }
    }
    CAPTURE(once, run.size());
    CHECK(once * 100 >= 6 * run.size() * 90);
}

TEST_CASE("User events: each member gossips an event four times, and sends more only on request") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const bool one_is_missed = GENERATE(false, true);
    CAPTURE(one_is_missed);
    Options options = lan();
    options.node.swim.push_pull_interval = 0s;
    Sim sim{seed, options};
    sim.start(9);
    std::map<HostId, std::size_t> gossiped;
    std::size_t repaired = 0;
    sim.filter([&](const SentDatagram& sent) {
        if (gossips_event(sent.packet, "deploy")) {
            ++gossiped[sent.from];
            return one_is_missed && sent.to == HostId{8};
        }
        if (sent.to && carries_event(sent.packet, "deploy")) {
            CHECK(times_delivered(sim, *sent.to, "deploy") == 0);
            ++repaired;
        }
        return false;
    });
    REQUIRE(sim.user_event(0, "deploy", ""));
    CHECK(std::exchange(gossiped[0], 0) == 8);  // the direct copies
    sim.run_for(20s);
    check_told_once(sim, "deploy");
    CHECK(repaired >= one_if(one_is_missed));
    for (HostId host = 0; host < 9; ++host) {
        CAPTURE(host);
        CHECK(gossiped[host] == 4);
    }
}

}  // namespace
}  // namespace muster::sim
