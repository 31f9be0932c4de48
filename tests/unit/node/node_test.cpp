// Tests a single Node: complete requests, and the glue between SWIM and the Serf layer. Tests with
// several nodes are in tests/sim.
// Schedules S4 and S7 are in docs/internals/detection.md.
#include "agent/core/node/node.h"

#include <catch2/catch.hpp>

#include <algorithm>

#include "swim/wire/codec.h"
#include "swim/wire/stream.h"

using namespace muster;
using namespace std::chrono_literals;

namespace {

Endpoint endpoint(unsigned i) {
    const char ip[4] = {10, 0, 0, static_cast<char>(i)};
    return *Endpoint::from_bytes({ip, 4}, 7946);
}

NodeConfig config() {
    NodeConfig config;
    config.swim.name = "n1";
    config.swim.advertise = endpoint(1);
    config.tags = {{"role", "web"}};
    return config;
}

const Bytes vsn{"\x01\x05\x02\x02\x05\x05", 6};
const Bytes no_tags{"\xff\x80", 2};

struct NodeFixture {
    explicit NodeFixture(NodeConfig given = config()) : node(std::move(given)) {
        collect(node.start(now));
    }

    void collect(Effects effects) {
        for (RequestDone& one : effects.done)
            done.push_back(std::move(one));
        for (MemberEvent& one : effects.events)
            events.push_back(std::move(one));
        for (swim::StreamOpen& one : effects.wire.opens)
            opens.push_back(std::move(one));
        for (const swim::Datagram& one : effects.wire.datagrams)
            packets.emplace_back(effects.wire.view(one));
        left = left || effects.left;
        node.recycle(std::move(effects));
        node.check();
    }
    void pass(Duration time) {
        const TimePoint end = now + time;
        while (node.next_deadline() <= end) {
            now = std::max(now, node.next_deadline());
            collect(node.tick(now));
            ++ticks;
        }
        now = end;
    }
    void receive_alive(unsigned i) {
        const Bytes name = "n" + std::to_string(i);
        const Endpoint where = endpoint(i);
        Bytes packet;
        encode(swim::Alive{1, name, where.ip(), where.port(), no_tags, vsn}, packet);
        collect(node.receive(now, where, packet));
    }
    // Delivers member i's response to the latest push/pull.
    void answer(unsigned i) {
        const Bytes name = "n" + std::to_string(i);
        const Endpoint where = endpoint(i);
        swim::PushPullMessage remote;
        remote.nodes = {{name, where.ip(), where.port(), no_tags, 1, 0, vsn}};
        collect(node.receive_stream(now, opens.back().id, where, remote));
    }

    TimePoint now{1000s};
    Node node;
    std::vector<RequestDone> done;
    std::vector<MemberEvent> events;
    std::vector<swim::StreamOpen> opens;
    std::vector<Bytes> packets;
    unsigned ticks = 0;
    bool left = false;
};

}  // namespace

TEST_CASE("Node: starts as the only member") {
    NodeFixture a;
    REQUIRE(a.node.member_count() == 1);
    const auto self = a.node.member("n1");
    REQUIRE(self);
    CHECK(self->self);
    CHECK(self->status == cluster::Status::Alive);
    CHECK(self->incarnation == 1);
    CHECK(cluster::decode_tags(self->tags) == cluster::Tags{{"muster", "1"}, {"role", "web"}});
    REQUIRE(a.events.size() == 1);
    CHECK(a.events[0].kind == MemberEvent::Kind::Join);
    CHECK(a.node.index() == a.events[0].index);
}

TEST_CASE("Node: a query is sent if it fits into a packet, and is refused otherwise") {
    NodeConfig given = config();
    given.cluster.query_size_limit = 8000;
    given.swim.compression = false;
    given.swim.packet_overhead = 29;
    given.swim.packet_budget = GENERATE(1400U, 4000U);
    NodeFixture a(given);
    a.receive_alive(2);
    cluster::QueryRequest query;
    query.name = "load";
    query.payload = Bytes(given.swim.packet_budget, 'x');
    const std::string refusal = "query exceeds limit of " +
                                std::to_string(given.swim.packet_budget - 34) +
                                " bytes: it must fit into one packet (see swim.packet_budget)";
    for (;; query.payload.pop_back()) {
        Result<Effects> sent = a.node.query(a.now, 1, query);
        if (sent) {
            a.collect(*std::move(sent));
            break;
        }
        REQUIRE(sent.error().text == refusal);
    }
    a.pass(2s);
    CHECK(std::ranges::any_of(a.packets,
                              [&](const Bytes& packet) { return packet.contains(query.payload); }));
}

TEST_CASE("Node: a query over query_size_limit is refused with Serf's error") {
    NodeFixture a;
    cluster::QueryRequest query;
    query.payload = Bytes(2000, 'x');
    const Result<Effects> sent = a.node.query(a.now, 1, query);
    REQUIRE_FALSE(sent);
    CHECK(sent.error().text == "query exceeds limit of 1024 bytes");
}

TEST_CASE("Node: a join reports the number of successes and each failure") {
    NodeFixture a;
    const Endpoint peers[] = {endpoint(2), endpoint(3)};
    a.collect(a.node.join(a.now, 17, peers));
    REQUIRE(a.opens.size() == 2);
    const auto first = a.opens[0].id;
    a.answer(3);
    CHECK(a.done.empty());
    a.collect(a.node.stream_failed(a.now, first, Error{"connection refused"}));
    REQUIRE(a.done.size() == 1);
    CHECK(a.done[0].request == 17);
    CHECK(a.done[0].succeeded == 1);
    CHECK(a.done[0].error.empty());
    REQUIRE(a.done[0].failures.size() == 1);
    CHECK(a.done[0].failures[0].peer == endpoint(2));
    CHECK(a.done[0].failures[0].error == "connection refused");
    CHECK(a.node.member("n3")->status == cluster::Status::Alive);
}

TEST_CASE("Node: a new voter keeps its tags until Serf agents have reported its join") {
    NodeConfig voter = config();
    voter.swim.probe_interval = {};  // no peer answers here
    voter.election.emplace().config.candidate = true;
    voter.election->config.expect = 3;
    Node node(voter);
    const TimePoint start{1000s};
    const Effects started = node.start(start);
    REQUIRE(started.election_write);
    const Bytes first_tags(node.member("n1")->tags);
    const Endpoint seed[] = {endpoint(2)};
    const Effects joining = node.join(start, 1, seed);
    (void)node.stored(start, started.election_write->ticket);
    CHECK(node.member("n1")->tags == first_tags);

    const bool seed_is_serf = GENERATE(true, false);
    const Bytes seed_tags = seed_is_serf ? no_tags : *cluster::encode_tags({{"muster", "1"}});
    swim::PushPullMessage reply;
    reply.nodes = {{"n2", seed[0].ip(), seed[0].port(), seed_tags, 1, 0, vsn}};
    (void)node.receive_stream(start, joining.wire.opens.at(0).id, seed[0], reply);
    TimePoint now = start;
    while (node.member("n1")->tags == first_tags) {
        now = node.next_deadline();
        REQUIRE(now < start + 10s);
        (void)node.tick(now);
    }
    CHECK(now - start == (seed_is_serf ? 4s : 0s));
}

TEST_CASE("Node: counts member changes by kind, and returns from failure separately") {
    NodeConfig silent = config();
    silent.swim.probe_interval = {};  // no peer responds here
    NodeFixture a(silent);
    const auto changes = [&](MemberEvent::Kind kind) {
        return a.node.stats().changes[static_cast<std::size_t>(kind)];
    };
    CHECK(changes(MemberEvent::Kind::Join) == 1);
    a.receive_alive(2);
    CHECK(changes(MemberEvent::Kind::Join) == 2);
    const auto receive = [&](const auto& message) {
        Bytes packet;
        encode(message, packet);
        a.collect(a.node.receive(a.now, endpoint(3), packet));
    };
    receive(swim::Suspect{1, "n2", "n3"});
    CHECK(changes(MemberEvent::Kind::Suspect) == 1);
    receive(swim::Dead{1, "n2", "n3"});
    a.pass(1s);
    CHECK(changes(MemberEvent::Kind::Failed) == 1);
    CHECK(a.node.stats().returned == 0);
    const Endpoint where = endpoint(2);
    receive(swim::Alive{2, "n2", where.ip(), where.port(), no_tags, vsn});
    CHECK(a.node.stats().returned == 1);
    CHECK(a.node.stats().failures_refuted == 0);
    a.pass(1min);
    CHECK(changes(MemberEvent::Kind::Join) == 3);
    CHECK(changes(MemberEvent::Kind::Leave) == 0);
    CHECK(a.node.stats().returned == 1);
    CHECK(a.node.stats().flapped == 0);
    CHECK(a.node.stats().failures_refuted == 1);
    receive(swim::Dead{2, "n2", "n3"});
    a.pass(1s);
    receive(swim::Alive{3, "n2", where.ip(), where.port(), no_tags, vsn});
    a.pass(5min);
    CHECK(a.node.stats().returned == 2);
    CHECK(a.node.stats().flapped == 1);
}

TEST_CASE("Node: the view fingerprint depends only on the live members") {
    NodeFixture a;
    const std::uint64_t alone = a.node.view_fingerprint();
    CHECK(alone != 0);
    a.receive_alive(2);
    a.receive_alive(3);
    const std::uint64_t three = a.node.view_fingerprint();
    CHECK(three != alone);
    // The order of joins does not matter.
    NodeFixture b;
    b.receive_alive(3);
    b.receive_alive(2);
    CHECK(b.node.view_fingerprint() == three);
    const auto receive = [&](NodeFixture& to, const auto& message) {
        Bytes packet;
        encode(message, packet);
        to.collect(to.node.receive(to.now, endpoint(3), packet));
    };
    // A failure or a refutation changes the fingerprint, but a suspicion does not.
    receive(a, swim::Suspect{1, "n2", "n3"});
    CHECK(a.node.view_fingerprint() == three);
    receive(a, swim::Dead{1, "n2", "n3"});
    a.pass(1s);
    const std::uint64_t two = a.node.view_fingerprint();
    CHECK(two != three);
    // A node that never knew the failed member has the same fingerprint.
    NodeFixture c;
    c.receive_alive(3);
    CHECK(c.node.view_fingerprint() == two);
    const Endpoint where = endpoint(2);
    receive(b, swim::Alive{2, "n2", where.ip(), where.port(), no_tags, vsn});
    CHECK(b.node.view_fingerprint() != three);
}

TEST_CASE("Node: a join skips the node's own address and fails if no peer is reached") {
    NodeFixture a;
    const Endpoint peers[] = {endpoint(1), endpoint(1).mapped(), endpoint(2)};
    a.collect(a.node.join(a.now, 17, peers));
    REQUIRE(a.opens.size() == 1);
    CHECK(a.opens[0].to == endpoint(2));
    a.collect(a.node.stream_failed(a.now, a.opens[0].id, Error{"connection refused"}));
    REQUIRE(a.done.size() == 1);
    CHECK(a.done[0].succeeded == 0);
    CHECK(a.done[0].error == "no member was reached");

    a.collect(a.node.join(a.now, 18, {}));
    REQUIRE(a.done.size() == 2);
    CHECK(a.done[1].error.empty());
}

TEST_CASE("Node: a join of many addresses bounds the number of open streams") {
    NodeFixture a;
    std::vector<Endpoint> peers;
    for (unsigned i = 2; i < 42; ++i)
        peers.push_back(endpoint(i));
    a.collect(a.node.join(a.now, 1, peers));
    CHECK(a.opens.size() == 8);
    for (std::size_t i = 0; i < a.opens.size(); ++i)
        a.collect(a.node.stream_failed(a.now, a.opens[i].id, Error{"no route"}));
    CHECK(a.opens.size() == 40);
    REQUIRE(a.done.size() == 1);
    CHECK(a.done[0].failures.size() == 40);
}

TEST_CASE("Node: a lone node wakes at most twice a second") {
    NodeFixture a;
    a.pass(10s);
    CHECK(a.ticks > 0);
    a.ticks = 0;
    a.pass(60s);
    CHECK(a.ticks <= 120);
}

TEST_CASE("Node: a lone node leaves quickly and rejects later joins") {
    NodeFixture a;
    a.collect(a.node.leave(a.now, 5));
    a.pass(1100ms);
    CHECK(a.left);
    CHECK(a.node.leaving());
    REQUIRE(a.done.size() == 1);
    CHECK(a.done[0].request == 5);
    CHECK(a.done[0].error.empty());
    const Endpoint peers[] = {endpoint(2)};
    a.collect(a.node.join(a.now, 6, peers));
    REQUIRE(a.done.size() == 2);
    CHECK(a.done[1].error == "Serf can't Join after Leave or Shutdown");
}

TEST_CASE("Node: a leave completes in bounded time even if no peer responds") {
    NodeFixture a;
    a.receive_alive(2);
    a.collect(a.node.leave(a.now, 5));
    CHECK_FALSE(a.left);
    a.pass(11s);
    CHECK(a.left);
    CHECK(a.node.member("n1")->status == cluster::Status::Left);
}

TEST_CASE("Node: a leave sends the intent before the dead message") {
    NodeFixture a;
    a.receive_alive(2);
    a.pass(5s);
    a.packets.clear();
    a.collect(a.node.leave(a.now, 5));
    a.pass(5s);
    std::string said;
    for (const Bytes& packet : a.packets) {
        swim::PacketReader reader;
        reader.decode(packet);
        for (const swim::Message& message : reader.messages())
            if (const auto* user = std::get_if<swim::User>(&message))
                said += user->payload[0] == 0 ? 'i' : '?';
            else if (std::get_if<swim::Dead>(&message) != nullptr)
                said += 'd';
    }
    CHECK(said.find('i') == 0);
    CHECK(said.contains('d'));
    CHECK(!said.contains('?'));
}

TEST_CASE("Node: oversized tags are rejected without side effects") {
    NodeFixture a;
    const auto refused = a.node.set_tags(a.now, 3, {{"long", Bytes(600, 'x')}});
    REQUIRE_FALSE(refused);
    CHECK(refused.error().text.contains("bytes"));
    CHECK(a.node.tags() == config().tags);
    CHECK(a.node.incarnation() == 1);
}

TEST_CASE("Node: set_tags increments the incarnation and completes after the broadcast") {
    NodeFixture a;
    const bool alone = GENERATE(true, false);
    if (!alone) {
        a.receive_alive(2);
        a.pass(5s);
    }
    a.events.clear();
    auto changed = a.node.set_tags(a.now, 3, {{"role", "db"}});
    REQUIRE(changed);
    a.collect(*std::move(changed));
    a.pass(5s);
    REQUIRE(a.done.size() == 1);
    CHECK(a.done[0].request == 3);
    CHECK(a.node.tags() == cluster::Tags{{"role", "db"}});
    CHECK(cluster::decode_tags(a.node.member("n1")->tags) ==
          cluster::Tags{{"muster", "1"}, {"role", "db"}});
    CHECK(a.node.incarnation() == 2);
    REQUIRE_FALSE(a.events.empty());
    CHECK(a.events[0].kind == MemberEvent::Kind::Update);
}

TEST_CASE("Node: S7 a refutation is sent at once even if the disk fails") {
    NodeFixture a;
    a.receive_alive(2);
    a.pass(5s);
    a.packets.clear();
    a.collect(a.node.store_failed(a.now, 1));
    Bytes packet;
    encode(swim::Suspect{1, "n1", "n2"}, packet);
    a.collect(a.node.receive(a.now, endpoint(2), packet));
    CHECK(a.node.incarnation() == 2);
    a.pass(1ms);
    REQUIRE_FALSE(a.packets.empty());
    swim::PacketReader reader;
    reader.decode(a.packets[0]);
    const auto* alive = std::get_if<swim::Alive>(&reader.messages()[0]);
    REQUIRE(alive != nullptr);
    CHECK(alive->node == "n1");
    CHECK(alive->incarnation == 2);
}

TEST_CASE("Node: S4 a failed member must ack a ping by name before any push/pull") {
    NodeConfig given = config();
    given.swim.push_pull_interval = 0s;
    given.swim.stream_pings = false;
    NodeFixture a(given);
    a.receive_alive(2);
    // n2 never acks, so it is suspected, declared dead and reaped from SWIM's table.
    a.pass(60s);
    CHECK(a.node.member("n2")->status == cluster::Status::Failed);
    CHECK(a.opens.empty());
    a.packets.clear();
    a.pass(10min);
    CHECK(a.opens.empty());
    std::uint32_t sequence = 0;
    for (const Bytes& packet : a.packets) {
        swim::PacketReader reader;
        reader.decode(packet);
        for (const swim::Message& message : reader.messages()) {
            if (const auto* ping = std::get_if<swim::Ping>(&message)) {
                CHECK(ping->node == "n2");
                sequence = ping->sequence;
            }
        }
    }
    REQUIRE(sequence != 0);
    // A timely ack starts a push/pull without the join flag.
    a.packets.clear();
    while (a.packets.empty())
        a.pass(100ms);
    swim::PacketReader reader;
    reader.decode(a.packets.back());
    const auto* ping = std::get_if<swim::Ping>(&reader.messages()[0]);
    REQUIRE(ping != nullptr);
    Bytes ack;
    encode(swim::Ack{ping->sequence, {}}, ack);
    a.collect(a.node.receive(a.now, endpoint(2), ack));
    REQUIRE(a.opens.size() == 1);
    CHECK(a.opens[0].to == endpoint(2));
    swim::StreamDecoder decoder;
    REQUIRE(decoder.feed(a.opens[0].bytes) == swim::StreamDecoder::Progress::Done);
    const auto* request = std::get_if<swim::PushPullMessage>(&decoder.message());
    REQUIRE(request != nullptr);
    CHECK_FALSE(request->join);
}

TEST_CASE("Node: requests seed resolution at startup and joins the resolved addresses") {
    NodeConfig given = config();
    given.has_seeds = true;
    TimePoint now{1000s};
    Node node(given);
    const Effects started = node.start(now);
    CHECK(started.resolve_seeds);
    const Endpoint seeds[] = {endpoint(1), endpoint(2)};
    const Effects joining = node.seeds_resolved(now, seeds);
    REQUIRE(joining.wire.opens.size() == 1);
    CHECK(joining.wire.opens[0].to == endpoint(2));
}

TEST_CASE("Node: a failed member is not reaped while its instances are in use") {
    NodeFixture a;
    a.receive_alive(2);
    a.collect(a.node.keep_members(a.now, {"n2"}));
    a.pass(25h);
    CHECK(a.node.stats().failed == 1);
    a.collect(a.node.keep_members(a.now, {}));
    a.pass(1min);
    CHECK(a.node.stats().failed == 0);
}

TEST_CASE("Node: counts slow members and absent members") {
    NodeFixture a;
    a.receive_alive(2);
    CHECK(a.node.probe_paths(a.now).responded == 0);
    CHECK(a.node.probe_paths(a.now).others == 1);
    CHECK_FALSE(a.node.last_heard("n3"));
    // Waits for a probe of n2 and acks it after `delay`.
    const auto answer = [&](Duration delay) {
        a.packets.clear();
        std::uint32_t sequence = 0;
        while (sequence == 0) {
            a.pass(10ms);
            for (const Bytes& packet : a.packets) {
                swim::PacketReader reader;
                reader.decode(packet);
                for (const swim::Message& message : reader.messages())
                    if (const auto* ping = std::get_if<swim::Ping>(&message))
                        sequence = ping->sequence;
            }
            a.packets.clear();
        }
        a.pass(delay);
        Bytes ack;
        encode(swim::Ack{sequence, {}}, ack);
        a.collect(a.node.receive(a.now, endpoint(2), ack));
    };
    answer(10ms);
    CHECK(a.node.last_heard("n2")->direct());
    CHECK(a.node.probe_paths(a.now).responded == 1);
    answer(600ms);
    CHECK(a.node.probe_paths(a.now).slow.empty());  // a single late ack does not count
    for (int i = 0; i < 70; ++i)
        answer(600ms);
    CHECK(a.node.probe_paths(a.now).responded == 1);
    CHECK(a.node.probe_paths(a.now).slow == std::vector<Bytes>{"n2"});
    CHECK(a.node.probe_paths(a.now).cut.empty());
    CHECK(a.node.probe_paths(a.now).streamed == 0);
    CHECK(a.node.stats().absent == 0);
    a.pass(60s);  // n2 stops responding and fails
    CHECK(a.node.stats().failed == 1);
    CHECK(a.node.stats().absent == 1);
    CHECK(a.node.probe_paths(a.now).responded == 0);
    a.pass(25h);  // n2 is reaped but stays on the reconnect list
    CHECK(a.node.stats().failed == 0);
    CHECK(a.node.stats().absent == 1);
}

TEST_CASE("Node: an election message from a newer version is counted and ignored") {
    NodeFixture alone;
    alone.receive_alive(2);
    const auto count = [&] {
        return alone.node.stats()
            .rejected[static_cast<std::size_t>(swim::RejectReason::UnknownType)];
    };
    REQUIRE(count() == 0);
    const std::size_t events = alone.events.size();
    alone.collect(alone.node.receive(alone.now, endpoint(2), Bytes("\x08\x4D\x03\x01\x80", 5)));
    CHECK(count() == 1);
    CHECK(alone.events.size() == events);
    // A current-version message for another cluster is not counted as an unknown type.
    alone.collect(alone.node.receive(alone.now, endpoint(2), Bytes("\x08\x4D\x01\x01\x80", 5)));
    CHECK(count() == 1);
    // Neither is a message with the version of an annex.
    alone.collect(alone.node.receive(alone.now, endpoint(2), Bytes("\x08\x4D\x02\x01\x80", 5)));
    CHECK(count() == 1);
}

TEST_CASE("Node: only_member_at identifies a host that has exactly one member") {
    NodeFixture alone;
    const auto at = [](const char* text) { return *Endpoint::parse(text, 7946); };
    for (const auto& [name, where] :
         {std::pair("n3", at("10.0.0.7").mapped()), std::pair("n4", at("10.0.0.9:1")),
          std::pair("n5", at("10.0.0.9:2"))}) {
        Bytes packet;
        encode(swim::Alive{1, name, where.ip(), where.port(), no_tags, vsn}, packet);
        alone.collect(alone.node.receive(alone.now, where, packet));
    }
    REQUIRE(alone.node.member_count() == 4);
    CHECK(alone.node.only_member_at(at("10.0.0.7:50123")) == at("10.0.0.7"));
    CHECK_FALSE(alone.node.only_member_at(at("10.0.0.8:50123")));
    CHECK_FALSE(alone.node.only_member_at(at("10.0.0.9:50123")));
}
