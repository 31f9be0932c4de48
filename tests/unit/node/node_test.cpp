// What only the whole node does: requests from beginning to end, and the glue between SWIM and the
// Serf layer. What several nodes do together is tests/sim.
#include "agent/node/node.h"

#include <catch2/catch.hpp>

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

struct Alone {
    explicit Alone(NodeConfig given = config()) : node(std::move(given)) { keep(node.start(now)); }

    void keep(Effects effects) {
        for (RequestDone& one : effects.done) {
            done.push_back(std::move(one));
        }
        for (MemberEvent& one : effects.events) {
            events.push_back(std::move(one));
        }
        for (swim::StreamOpen& one : effects.wire.opens) {
            opens.push_back(std::move(one));
        }
        for (const swim::Datagram& one : effects.wire.datagrams) {
            packets.emplace_back(effects.wire.view(one));
        }
        left = left || effects.left;
        node.recycle(std::move(effects));
        node.check();
    }
    void pass(Duration time) {
        const TimePoint end = now + time;
        while (node.next_deadline() <= end) {
            now = std::max(now, node.next_deadline());
            keep(node.tick(now));
            ++ticks;
        }
        now = end;
    }
    void hear_alive(unsigned i) {
        const Bytes name = "n" + std::to_string(i);
        const Endpoint where = endpoint(i);
        Bytes packet;
        encode(swim::Alive{1, name, where.ip(), where.port(), no_tags, vsn}, packet);
        keep(node.receive(now, where, packet));
    }
    // A member's answer to the exchange that was opened last.
    void answer(unsigned i) {
        const Bytes name = "n" + std::to_string(i);
        const Endpoint where = endpoint(i);
        swim::PushPullMessage remote;
        remote.nodes = {{name, where.ip(), where.port(), no_tags, 1, 0, vsn}};
        keep(node.receive_stream(now, opens.back().id, where, remote));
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

TEST_CASE("a node that starts is its own only member") {
    Alone a;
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

TEST_CASE("a join ends with how many were reached, and why the others were not") {
    Alone a;
    const Endpoint peers[] = {endpoint(2), endpoint(3)};
    a.keep(a.node.join(a.now, 17, peers));
    REQUIRE(a.opens.size() == 2);
    const auto first = a.opens[0].id;
    a.answer(3);
    CHECK(a.done.empty());
    a.keep(a.node.stream_failed(a.now, first, "connection refused"));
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

TEST_CASE("changes of members are counted by kind, and who comes back from a failure apart") {
    NodeConfig silent = config();
    silent.swim.probe_interval = {};  // nobody here answers
    Alone a(silent);
    const auto changes = [&](MemberEvent::Kind kind) {
        return a.node.stats().changes[static_cast<std::size_t>(kind)];
    };
    CHECK(changes(MemberEvent::Kind::Join) == 1);
    a.hear_alive(2);
    CHECK(changes(MemberEvent::Kind::Join) == 2);
    const auto hear = [&](const auto& message) {
        Bytes packet;
        encode(message, packet);
        a.keep(a.node.receive(a.now, endpoint(3), packet));
    };
    hear(swim::Suspect{1, "n2", "n3"});
    CHECK(changes(MemberEvent::Kind::Suspect) == 1);
    a.pass(1s);
    hear(swim::Dead{1, "n2", "n3"});
    CHECK(changes(MemberEvent::Kind::Failed) == 1);
    CHECK(a.node.stats().returned == 0);
    const Endpoint where = endpoint(2);
    hear(swim::Alive{2, "n2", where.ip(), where.port(), no_tags, vsn});
    CHECK(a.node.stats().returned == 1);
    CHECK(a.node.stats().failures_refuted == 0);
    a.pass(1min);
    CHECK(changes(MemberEvent::Kind::Join) == 3);
    CHECK(changes(MemberEvent::Kind::Leave) == 0);
    CHECK(a.node.stats().returned == 1);
    CHECK(a.node.stats().flapped == 0);
    CHECK(a.node.stats().failures_refuted == 1);
    hear(swim::Dead{2, "n2", "n3"});
    a.pass(1s);
    hear(swim::Alive{3, "n2", where.ip(), where.port(), no_tags, vsn});
    a.pass(5min);
    CHECK(a.node.stats().returned == 2);
    CHECK(a.node.stats().flapped == 1);
}

TEST_CASE("the view's fingerprint is of who is alive, whatever was before") {
    Alone a;
    const std::uint64_t alone = a.node.view_fingerprint();
    CHECK(alone != 0);
    a.hear_alive(2);
    a.hear_alive(3);
    const std::uint64_t three = a.node.view_fingerprint();
    CHECK(three != alone);
    // In another order.
    Alone b;
    b.hear_alive(3);
    b.hear_alive(2);
    CHECK(b.node.view_fingerprint() == three);
    const auto hear = [&](Alone& to, const auto& message) {
        Bytes packet;
        encode(message, packet);
        to.keep(to.node.receive(to.now, endpoint(3), packet));
    };
    // A suspicion is no disagreement, a failure is one; a refutation is one until all have it.
    hear(a, swim::Suspect{1, "n2", "n3"});
    CHECK(a.node.view_fingerprint() == three);
    hear(a, swim::Dead{1, "n2", "n3"});
    a.pass(1s);
    const std::uint64_t two = a.node.view_fingerprint();
    CHECK(two != three);
    // Who has never heard of the one that failed agrees with who has.
    Alone c;
    c.hear_alive(3);
    CHECK(c.node.view_fingerprint() == two);
    const Endpoint where = endpoint(2);
    hear(b, swim::Alive{2, "n2", where.ip(), where.port(), no_tags, vsn});
    CHECK(b.node.view_fingerprint() != three);
}

TEST_CASE("a join that reaches nobody has failed; our own address is not tried") {
    Alone a;
    const Endpoint peers[] = {endpoint(1), endpoint(1).mapped(), endpoint(2)};
    a.keep(a.node.join(a.now, 17, peers));
    REQUIRE(a.opens.size() == 1);
    CHECK(a.opens[0].to == endpoint(2));
    a.keep(a.node.stream_failed(a.now, a.opens[0].id, "connection refused"));
    REQUIRE(a.done.size() == 1);
    CHECK(a.done[0].succeeded == 0);
    CHECK(a.done[0].error == "no member was reached");

    a.keep(a.node.join(a.now, 18, {}));
    REQUIRE(a.done.size() == 2);
    CHECK(a.done[1].error.empty());
}

TEST_CASE("a join of many addresses keeps a bounded number of streams open") {
    Alone a;
    std::vector<Endpoint> peers;
    for (unsigned i = 2; i < 42; ++i) {
        peers.push_back(endpoint(i));
    }
    a.keep(a.node.join(a.now, 1, peers));
    CHECK(a.opens.size() == 8);
    for (std::size_t i = 0; i < a.opens.size(); ++i) {
        a.keep(a.node.stream_failed(a.now, a.opens[i].id, "no route"));
    }
    CHECK(a.opens.size() == 40);
    REQUIRE(a.done.size() == 1);
    CHECK(a.done[0].failures.size() == 40);
}

TEST_CASE("alone, it wakes no more than twice a second") {
    Alone a;
    a.pass(10s);
    CHECK(a.ticks > 0);
    a.ticks = 0;
    a.pass(60s);
    CHECK(a.ticks <= 120);
}

TEST_CASE("alone, leaving is quick, and nothing is joined afterwards") {
    Alone a;
    a.keep(a.node.leave(a.now, 5));
    a.pass(1100ms);
    CHECK(a.left);
    CHECK(a.node.leaving());
    REQUIRE(a.done.size() == 1);
    CHECK(a.done[0].request == 5);
    CHECK(a.done[0].error.empty());
    const Endpoint peers[] = {endpoint(2)};
    a.keep(a.node.join(a.now, 6, peers));
    REQUIRE(a.done.size() == 2);
    CHECK(a.done[1].error == "Serf can't Join after Leave or Shutdown");
}

TEST_CASE("a leave ends in bounded time, though nobody hears it") {
    Alone a;
    a.hear_alive(2);
    a.keep(a.node.leave(a.now, 5));
    CHECK_FALSE(a.left);
    a.pass(11s);
    CHECK(a.left);
    CHECK(a.node.member("n1")->status == cluster::Status::Left);
}

TEST_CASE("a leave tells the intent, then the departure") {
    Alone a;
    a.hear_alive(2);
    a.pass(5s);
    a.packets.clear();
    a.keep(a.node.leave(a.now, 5));
    a.pass(5s);
    std::string said;
    for (const Bytes& packet : a.packets) {
        swim::PacketReader reader;
        reader.decode(packet);
        for (const swim::Message& message : reader.messages()) {
            if (const auto* user = std::get_if<swim::User>(&message)) {
                said += user->payload[0] == 0 ? 'i' : '?';
            } else if (std::get_if<swim::Dead>(&message) != nullptr) {
                said += 'd';
            }
        }
    }
    CHECK(said.find('i') == 0);
    CHECK(said.find('d') != std::string::npos);
    CHECK(said.find('?') == std::string::npos);
}

TEST_CASE("tags that do not fit are refused and change nothing") {
    Alone a;
    const auto refused = a.node.set_tags(a.now, 3, {{"long", Bytes(600, 'x')}});
    REQUIRE_FALSE(refused);
    CHECK(refused.error().text.find("bytes") != std::string::npos);
    CHECK(a.node.tags() == config().tags);
    CHECK(a.node.incarnation() == 1);
}

TEST_CASE("new tags are announced with a new incarnation, and done when they were sent") {
    Alone a;
    const bool alone = GENERATE(true, false);
    if (!alone) {
        a.hear_alive(2);
        a.pass(5s);
    }
    a.events.clear();
    auto changed = a.node.set_tags(a.now, 3, {{"role", "db"}});
    REQUIRE(changed);
    a.keep(*std::move(changed));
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

TEST_CASE("S7 a refutation leaves at once, whatever the disk does") {
    Alone a;
    a.hear_alive(2);
    a.pass(5s);
    a.packets.clear();
    a.keep(a.node.store_failed(a.now, 1));
    Bytes packet;
    encode(swim::Suspect{1, "n1", "n2"}, packet);
    a.keep(a.node.receive(a.now, endpoint(2), packet));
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

TEST_CASE(
    "S4 a member that failed is pinged by its name before anything is exchanged with its address") {
    NodeConfig given = config();
    given.swim.push_pull_interval = 0s;
    given.swim.stream_pings = false;
    Alone a(given);
    a.hear_alive(2);
    // It never answers: suspected, declared dead, reaped from the wire table.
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
    // Answered in time, the exchange follows: an ordinary one, no join.
    a.packets.clear();
    while (a.packets.empty()) {
        a.pass(100ms);
    }
    swim::PacketReader reader;
    reader.decode(a.packets.back());
    const auto* ping = std::get_if<swim::Ping>(&reader.messages()[0]);
    REQUIRE(ping != nullptr);
    Bytes ack;
    encode(swim::Ack{ping->sequence, {}}, ack);
    a.keep(a.node.receive(a.now, endpoint(2), ack));
    REQUIRE(a.opens.size() == 1);
    CHECK(a.opens[0].to == endpoint(2));
    swim::StreamDecoder decoder;
    REQUIRE(decoder.feed(a.opens[0].bytes) == swim::StreamDecoder::Progress::Done);
    const auto* request = std::get_if<swim::PushPullMessage>(&decoder.message());
    REQUIRE(request != nullptr);
    CHECK_FALSE(request->join);
}

TEST_CASE("seeds are asked for at the start, and joined when they are resolved") {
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

TEST_CASE("who answers probes on detours only, and who is missed, is counted") {
    Alone a;
    a.hear_alive(2);
    CHECK(a.node.probe_paths(a.now).responded == 0);
    CHECK(a.node.probe_paths(a.now).others == 1);
    CHECK_FALSE(a.node.last_heard("n3"));
    // A probe of n2, answered after `delay`.
    const auto answer = [&](Duration delay) {
        a.packets.clear();
        std::uint32_t sequence = 0;
        while (sequence == 0) {
            a.pass(10ms);
            for (const Bytes& packet : a.packets) {
                swim::PacketReader reader;
                reader.decode(packet);
                for (const swim::Message& message : reader.messages()) {
                    if (const auto* ping = std::get_if<swim::Ping>(&message)) {
                        sequence = ping->sequence;
                    }
                }
            }
            a.packets.clear();
        }
        a.pass(delay);
        Bytes ack;
        encode(swim::Ack{sequence, {}}, ack);
        a.keep(a.node.receive(a.now, endpoint(2), ack));
    };
    answer(10ms);
    CHECK(a.node.last_heard("n2")->direct());
    CHECK(a.node.probe_paths(a.now).responded == 1);
    answer(600ms);
    CHECK(a.node.probe_paths(a.now).relayed == 0);  // one lost packet is no detour
    for (int i = 0; i < 70; ++i) {
        answer(600ms);
    }
    CHECK(a.node.probe_paths(a.now).responded == 1);
    CHECK(a.node.probe_paths(a.now).relayed == 1);
    CHECK(a.node.probe_paths(a.now).streamed == 0);
    CHECK(a.node.stats().absent == 0);
    a.pass(60s);  // it falls silent, and fails
    CHECK(a.node.stats().failed == 1);
    CHECK(a.node.stats().absent == 1);
    CHECK(a.node.probe_paths(a.now).responded == 0);
    a.pass(25h);  // it is no member any more, and is tried again
    CHECK(a.node.stats().failed == 0);
    CHECK(a.node.stats().absent == 1);
}

TEST_CASE("a message of the election of a later version is counted, and changes nothing") {
    Alone alone;
    alone.hear_alive(2);
    const auto count = [&] {
        return alone.node.stats()
            .rejected[static_cast<std::size_t>(swim::RejectReason::UnknownType)];
    };
    REQUIRE(count() == 0);
    const std::size_t events = alone.events.size();
    alone.keep(alone.node.receive(alone.now, endpoint(2), Bytes("\x08\x4D\x02\x01\x80", 5)));
    CHECK(count() == 1);
    CHECK(alone.events.size() == events);
    // One of ours that is about another cluster is no fault of its version.
    alone.keep(alone.node.receive(alone.now, endpoint(2), Bytes("\x08\x4D\x01\x01\x80", 5)));
    CHECK(count() == 1);
}

TEST_CASE("Node: only_member_at identifies a host that has exactly one member") {
    Alone alone;
    const auto at = [](const char* text) { return *Endpoint::parse(text, 7946); };
    for (const auto& [name, where] :
         {std::pair("n3", at("10.0.0.7").mapped()), std::pair("n4", at("10.0.0.9:1")),
          std::pair("n5", at("10.0.0.9:2"))}) {
        Bytes packet;
        encode(swim::Alive{1, name, where.ip(), where.port(), no_tags, vsn}, packet);
        alone.keep(alone.node.receive(alone.now, where, packet));
    }
    REQUIRE(alone.node.member_count() == 4);
    CHECK(alone.node.only_member_at(at("10.0.0.7:50123")) == at("10.0.0.7"));
    CHECK_FALSE(alone.node.only_member_at(at("10.0.0.8:50123")));
    CHECK_FALSE(alone.node.only_member_at(at("10.0.0.9:50123")));
}
