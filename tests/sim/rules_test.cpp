// Tests that each isolate one protocol rule. Mutation testing (tests/mutants) showed that no other
// test fails when one of these rules is broken.
#include <algorithm>
#include <map>

#include "agent/core/cluster/wire/messages.h"
#include "swim/formulas.h"
#include "swim/wire/codec.h"
#include "tests/sim/sim.h"
#include "tests/support/keys.h"

namespace muster::sim {
namespace {

// Returns tags of the maximum size.
cluster::Tags large_tags(std::uint64_t seed) {
    Random random(seed);
    Bytes value;
    for (int i = 0; i < 400; ++i)
        value += static_cast<char>('a' + random.below(26));
    return {{"t", value}};
}

// ---- packets ----

TEST_CASE("Gossip: no packet exceeds the size limit, however many updates are queued") {
    const auto seed = GENERATE(from_range(seeds(2)));
    const bool sealed = GENERATE(false, true);
    Options options = lan();
    options.node.swim.compression = false;
    if (sealed) {
        options.keyring = muster::test::ring_of("a");
        options.label = "prod";
    }
    Sim sim{seed, options};
    sim.start(40);
    std::size_t largest = 0;
    sim.tap(
        [&](const SentDatagram& passage) { largest = std::max(largest, passage.datagram.size()); });
    for (HostId host = 0; host < 40; ++host)
        sim.set_tags(host, {{"turn", Bytes(host % 7, 'x')}});
    sim.run_for(10s);
    // The checksum wrapper does not count (docs/protocol/memberlist.md section 9.2).
    constexpr std::size_t checksum = 5;
    CHECK(largest <= sim.config(0).swim.packet_budget + checksum);
    // Some packets were full, so the check was meaningful.
    CHECK(largest + 120 > sim.config(0).swim.packet_budget);
}

TEST_CASE("Gossip: a new update is sent before retransmissions, even with a full queue") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Options options = lan();
    options.node.swim.compression = false;
    options.node.swim.push_pull_interval = 0s;
    Sim sim{seed, options};
    sim.start(12);
    for (HostId host = 0; host < 12; ++host)
        sim.set_tags(host, large_tags(seed + host));
    // By then each was sent at least once.
    sim.run_for(800ms);
    REQUIRE(sim.node(0).stats().member_queue > 6);
    std::vector<bool> fresh;  // one entry per packet with updates
    sim.tap([&](const SentDatagram& passage) {
        if (passage.from == 0 && carries<swim::Alive>(passage.packet)) {
            fresh.push_back(carries<swim::Alive>(passage.packet, [&](const swim::Alive& alive) {
                return alive.node == sim.name(0) && alive.incarnation == 3;
            }));
        }
    });
    sim.set_tags(0, large_tags(seed + 100));
    sim.run_for(1s);
    REQUIRE(fresh.size() > 2);
    // Another member's update may have arrived at the same time.
    CHECK((fresh[0] || fresh[1]));
}

TEST_CASE("Intents: an intent is retransmitted as often as any other update") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Options options = lan();
    options.node.swim.push_pull_interval = 0s;
    Sim sim{seed, options};
    sim.start(6);
    std::size_t told = 0;
    sim.tap([&](const SentDatagram& passage) {
        told += one_if(passage.from == 5 && carries<swim::User>(passage.packet));
    });
    sim.leave(5);
    sim.run_for(10s);
    CHECK(told == swim::retransmit_limit(sim.config(5).swim.retransmit_mult, 6));
}

TEST_CASE("Intents: an intent that all members know is not forwarded") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Options options = lan();
    options.node.swim.push_pull_interval = 0s;
    Sim sim{seed, options};
    sim.start(6);
    sim.run_for(30s);
    std::size_t told = 0;
    sim.tap(
        [&](const SentDatagram& passage) { told += one_if(carries<swim::User>(passage.packet)); });
    sim.run_for(1min);
    CHECK(told == 0);
}

TEST_CASE("Gossip: a dead member receives none after gossip_to_the_dead") {
    const auto seed = GENERATE(from_range(seeds(2)));
    Sim sim{seed};
    sim.start(20);
    const Duration hears = sim.config(0).swim.gossip_to_the_dead_time;
    std::size_t told = 0;
    std::size_t too_late = 0;
    sim.tap([&](const SentDatagram& passage) {
        const bool probe = carries<swim::Ping>(passage.packet);
        if (passage.to != HostId{19} || probe || !gossips(passage.packet))
            return;
        const TimePoint failed = sim.first(passage.from, 19, Status::Failed);
        told += one_if(passage.at > failed);
        too_late += one_if(failed != never && passage.at - failed > hears);
    });
    sim.kill(19);
    for (int turn = 0; turn < 160; ++turn) {
        sim.set_tags(0, {{"turn", std::to_string(turn)}});
        sim.run_for(500ms);
    }
    CHECK(told > 0);
    CHECK(too_late == 0);
}

// ---- probes ----

TEST_CASE("Probes: every member probes every other within two rounds, with or without slots") {
    const auto seed = GENERATE(from_range(seeds(2)));
    const HostId n = GENERATE(2U, 3U, 8U);
    const bool slots = GENERATE(true, false);
    CAPTURE(n, slots);
    Options options = lan();
    options.node.swim.probe_slots = slots;
    Sim sim{seed, options};
    sim.start(n);
    const Duration bound = (2 * n - 1) * sim.config(0).swim.probe_interval;
    std::map<std::pair<HostId, HostId>, TimePoint> last;
    Duration longest{};
    for (HostId from = 0; from < n; ++from)
        for (HostId to = 0; to < n; ++to)
            last[{from, to}] = sim.now();
    sim.tap([&](const SentDatagram& passage) {
        if (passage.to && carries<swim::Ping>(passage.packet)) {
            TimePoint& before = last[{passage.from, *passage.to}];
            longest = std::max(longest, passage.at - before);
            before = passage.at;
        }
    });
    sim.run_for(5min);
    for (const auto& [pair, at] : last)
        if (pair.first != pair.second)
            longest = std::max(longest, sim.now() - at);
    CHECK(longest <= bound);
}

TEST_CASE("Probes: the last of three members detects both failures in quick succession") {
    const auto seed = GENERATE(from_range(seeds(60)));
    Sim sim{seed, lan()};
    sim.start(3);
    sim.run_for(std::chrono::seconds(seed % 100));  // a slot's target depends on the wall clock
    sim.kill(1);
    sim.kill(2);
    // The first probe detects one failure and raises the awareness score. The other is detected two
    // slots later.
    sim.run_for(8 * sim.config(0).swim.probe_interval);
    CHECK(sim.count(1, MemberEvent::Kind::Suspect) == 1);
    CHECK(sim.count(2, MemberEvent::Kind::Suspect) == 1);
}

TEST_CASE("Awareness: an unhealthy prober waits longer and so finds a slow member alive") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Options options = lan();
    options.node.swim.stream_pings = false;
    // A measured round trip also extends the probe, and would hide a fault in the awareness score.
    options.node.swim.measured_timeout = GENERATE(true, false);
    Sim sim{seed, options};
    sim.start(2);
    // An ack takes 1.5 intervals, which is in time only for a prober with a raised awareness score.
    sim.network().link(1, 0).delay_min = 1500ms;
    sim.network().link(1, 0).delay_mean = 1500ms;
    const NodeStats before = sim.node(0).stats();
    sim.run_for(3min);  // a longer run at nine a minute would mark it as degraded
    const NodeStats after = sim.node(0).stats();
    const std::uint64_t failed = after.probes.failed - before.probes.failed;
    CHECK(failed > 0);
    CHECK(failed * 3 <= (after.probes.begun - before.probes.begun) * 2);
    CHECK(sim.count(1, Status::Failed) == 0);
}

TEST_CASE("Suspicion: a member that becomes slow is suspected only once") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Options options = lan();
    options.node.swim.stream_pings = false;
    Sim sim{seed, options};
    sim.start(2);
    sim.run_for(10s);
    sim.network().link(1, 0).delay_min = 800ms;
    sim.network().link(1, 0).delay_mean = 800ms;
    sim.run_for(5min);
    CHECK(sim.count(1, MemberEvent::Kind::Suspect) <= 1);
}

TEST_CASE("Indirect probes: an ack that arrives after a nack still counts") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Options options = lan();
    options.node.swim.stream_pings = false;
    Sim sim{seed, options};
    sim.start(4);
    sim.block(0, 1, Traffic::Datagrams);
    // An indirect probe takes 430 ms, so the nack at 400 ms arrives first.
    for (const HostId relay : {2U, 3U}) {
        for (Link* link : {&sim.network().link(relay, 1), &sim.network().link(1, relay)}) {
            link->delay_min = 215ms;
            link->delay_mean = 215ms;
        }
    }
    std::size_t nacks = 0;
    sim.tap([&](const SentDatagram& passage) { nacks += carries<swim::Nack>(passage.packet); });
    sim.run_for(2min);
    CHECK(nacks > 0);
    CHECK(sim.count(1, MemberEvent::Kind::Suspect) == 0);
}

TEST_CASE("Indirect probes: a member forwards acks while it waits for one of its own") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Options options = lan();
    options.node.swim.stream_pings = false;
    options.node.swim.indirect_checks = 1;
    Sim sim{seed, options};
    sim.start(4);
    sim.block(1, 2, Traffic::Datagrams);
    sim.block(2, 1, Traffic::Datagrams);
    for (Link* link : {&sim.network().link(0, 3), &sim.network().link(3, 0)}) {
        link->delay_min = 200ms;
        link->delay_mean = 200ms;
    }
    sim.run_for(5min);
    for (HostId host = 0; host < 4; ++host)
        CHECK(sim.count(host, MemberEvent::Kind::Suspect) == 0);
}

TEST_CASE("Indirect probes: a duplicated ack is forwarded once") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Options options = lan();
    options.node.swim.stream_pings = false;
    Sim sim{seed, options};
    sim.start(3);
    sim.block(0, 1, Traffic::Datagrams);
    sim.network().link(1, 2).duplication = 1;
    std::map<std::uint32_t, std::size_t> answers;  // by n0's sequence number
    sim.tap([&](const SentDatagram& passage) {
        swim::PacketReader reader;
        reader.decode(passage.packet);
        for (const swim::Message& message : reader.messages()) {
            const auto* request = std::get_if<swim::IndirectPing>(&message);
            const auto* ack = std::get_if<swim::Ack>(&message);
            if (passage.from == 0 && request != nullptr)
                answers.emplace(request->sequence, 0);
            if (passage.from == 2 && passage.to == HostId{0} && ack != nullptr) {
                if (const auto asked = answers.find(ack->sequence); asked != answers.end())
                    ++asked->second;
            }
        }
    });
    sim.run_for(2min);
    REQUIRE(answers.size() > 10);
    for (const auto& [sequence, count] : answers) {
        CAPTURE(sequence);
        CHECK(count <= 1);
    }
}

// ---- suspicions ----

TEST_CASE("Suspicion: the first member to declare a death has received confirmations") {
    const auto seed = GENERATE(from_range(seeds(5)));
    Sim sim{seed};
    sim.start(12);
    sim.kill(11);
    REQUIRE(sim.run_until([&] { return sim.count(11, Status::Failed) > 0; }, 60s));
    for (HostId host = 0; host < 11; ++host) {
        for (const ObservedEvent& seen : sim.events(host)) {
            if (seen.event.to == Status::Failed) {
                CHECK(seen.event.cause.kind == swim::CauseKind::TimedOut);
                CHECK(seen.event.cause.others.size() == 2);
            }
        }
    }
}

TEST_CASE("Push/pull: a reply spreads a suspicion when gossip fails") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const bool dead = GENERATE(false, true);
    CAPTURE(dead);
    Options options = lan();
    options.node.swim.push_pull_interval = 2s;  // so that some member is sure to choose host 0
    Sim sim{seed, options};
    sim.start(5);
    sim.filter([](const SentDatagram& passage) { return gossips(passage.packet); });
    for (HostId host = 0; host < 4; ++host) {
        sim.block(4, host, Traffic::Streams);
        sim.block(host, 4, Traffic::Streams);
    }
    Bytes packet;
    if (dead)
        swim::encode(swim::Dead{1, sim.name(4), sim.name(1)}, packet);
    else
        swim::encode(swim::Suspect{1, sim.name(4), sim.name(1)}, packet);
    sim.inject(0, sim.endpoint(1), packet);
    REQUIRE(sim.run_until([&] { return sim.sees(0, 4).suspect != dead; }, 1s));
    const auto reported = [&](HostId host, MemberEvent::Kind kind) {
        for (const ObservedEvent& seen : sim.events(host)) {
            if (seen.event.name == sim.name(4) && seen.event.kind == kind &&
                seen.event.cause.kind == swim::CauseKind::PushPull) {
                return true;
            }
        }
        return false;
    };
    // It arrives only as a suspicion, so that the suspect has time to refute.
    CHECK(sim.run_until(
        [&] {
            return reported(1, MemberEvent::Kind::Suspect) ||
                   reported(2, MemberEvent::Kind::Suspect) ||
                   reported(3, MemberEvent::Kind::Suspect);
        },
        30s));
    for (HostId host = 1; host < 4; ++host)
        CHECK(sim.first(host, 4, Status::Failed) == never);
}

TEST_CASE("Push/pull: it delivers a missed SWIM leave without any probe") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Options options = lan();
    options.node.swim.probe_interval = 0s;
    Sim sim{seed, options};
    sim.start(5);
    // Drop all gossip except from the leaver to n0.
    sim.filter([](const SentDatagram& passage) {
        const bool told = passage.from == 4 && passage.to == HostId{0};
        return !told && (gossips(passage.packet) || carries<swim::User>(passage.packet));
    });
    sim.leave(4);
    REQUIRE(sim.run_until([&] { return sim.sees(0, 4, Status::Left); }, 15s));
    CHECK(sim.run_until([&] { return sim.all_see(4, Status::Left); }, repair));
    CHECK(sim.count(4, Status::Failed) == 0);
}

// ---- intents ----

template <class Intent>
Bytes intent(const Intent& said) {
    Bytes message;
    cluster::encode(said, message);
    Bytes packet;
    swim::encode(swim::User{message}, packet);
    return packet;
}

TEST_CASE("Intents: an intent for an unknown member applies when the member appears") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(2);
    const HostId late = sim.add();
    sim.inject(0, sim.endpoint(1), intent(cluster::Leave{20, sim.name(late), /*prune=*/false}));
    sim.boot(late);
    sim.join(late, {0});
    REQUIRE(sim.run_until([&] { return !sim.sees(0, late, Status::None); }, 5s));
    CHECK(sim.sees(0, late, Status::Leaving));
    // The member receives the intent and refutes it.
    sim.settle(repair);
}

TEST_CASE("Intents: refuting a leave intent takes effect immediately") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Options options = lan();
    // Only its own refutation can make it alive again.
    options.node.cluster.leaving_timeout = 24h;
    Sim sim{seed, options};
    sim.start(5);
    for (int i = 0; i < 5; ++i) {
        sim.force_leave(0, sim.name(4), /*prune=*/false);
        REQUIRE(sim.sees(0, 4, Status::Leaving));
        sim.settle(repair);
    }
    CHECK(sim.count(4, Status::Left) == 0);
}

TEST_CASE("Intents: a leaving member whose refutation is lost is alive after a timeout") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Options options = lan();
    options.node.swim.push_pull_interval = 0s;
    Sim sim{seed, options};
    sim.start(3);
    sim.filter([](const SentDatagram& passage) { return carries<swim::User>(passage.packet); });
    sim.inject(0, sim.endpoint(1), intent(cluster::Leave{50, sim.name(2), /*prune=*/false}));
    REQUIRE(sim.sees(0, 2, Status::Leaving));
    sim.run_for(50s);
    CHECK(sim.sees(0, 2, Status::Leaving));
    CHECK(sim.run_until([&] { return sim.sees(0, 2, Status::Alive); }, 30s));
}

TEST_CASE("Intents: a member refutes a leave intent that it learns of by push/pull") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Options options = lan();
    options.node.cluster.leaving_timeout = 24h;
    options.node.swim.push_pull_interval = 0s;
    Sim sim{seed, options};
    sim.start(5);
    sim.filter([](const SentDatagram& passage) {
        return passage.from == 0 && carries<swim::User>(passage.packet);
    });
    sim.force_leave(0, sim.name(4), /*prune=*/false);
    sim.run_for(10s);
    REQUIRE(sim.sees(0, 4, Status::Leaving));
    sim.filter({});
    sim.join(0, {4});
    CHECK(sim.run_until([&] { return sim.sees(0, 4, Status::Alive); }, 5s));
}

TEST_CASE("Intents: a member stays rejoined although a peer received only its join intent") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Options options = lan();
    options.node.cluster.leaving_timeout = 24h;
    options.node.swim.push_pull_interval = 0s;
    Sim sim{seed, options};
    sim.start(5);
    sim.leave(4);
    sim.run_for(12s);
    REQUIRE(sim.all_see(4, Status::Left));
    // n1 receives only the join intent, which has no effect while SWIM has the member as left.
    sim.filter([](const SentDatagram& passage) {
        return passage.to == HostId{1} &&
               (gossips(passage.packet) || carries<swim::User>(passage.packet));
    });
    cluster::LamportTime joined = 0;
    sim.tap([&](const SentDatagram& passage) {
        carries<swim::User>(passage.packet, [&](const swim::User& user) {
            const auto join = cluster::decode_join(user.payload);
            if (passage.from == 4 && join)
                joined = std::max(joined, join->ltime);
            return false;
        });
    });
    sim.boot(4);
    sim.join(4, {0});
    sim.run_for(5s);
    REQUIRE(sim.sees(0, 4, Status::Alive));
    REQUIRE(joined != 0);
    sim.inject(1, sim.endpoint(4), intent(cluster::Join{joined, sim.name(4)}));
    REQUIRE(sim.sees(1, 4, Status::Left));
    sim.filter({});
    sim.join(1, {0});
    sim.settle(30s);
}

}  // namespace
}  // namespace muster::sim
