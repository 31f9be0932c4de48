// Tests when and where one member sends its broadcasts, using a fake clock
// (docs/protocol/memberlist.md section 9; docs/internals/detection.md "Broadcast at once").
#include <set>

#include "swim/swim.h"
#include "tests/unit/swim/script.h"

using namespace muster;
using namespace muster::swim;
using namespace muster::swim::script;

namespace {

Config only_gossip() {
    Config config = quiet();
    config.gossip_interval = 200ms;
    return config;
}

}  // namespace

TEST_CASE("Gossip: an update is sent within 1 ms and retransmitted on later ticks") {
    Script s(only_gossip());
    s.add_members(8);
    s.pass(20s);
    s.sent();
    s.alive(9);
    s.pass(1ms);
    // With 9 members the limit is 4 transmissions. Half of them may be sent at once.
    CHECK(s.sent_of<Alive>().size() == 2);
    s.pass(10s);
    CHECK(s.sent_of<Alive>().size() == 2);
    CHECK(s.swim().next_deadline() == never);
}

TEST_CASE("Gossip: a direct message is sent unbundled to its recipient only") {
    Script s(quiet());
    s.add_members(3);
    s.sent();
    s.swim().send(endpoint(3), "payload", s.out);
    const auto sent = s.sent();
    REQUIRE(sent.size() == 1);
    CHECK(sent[0].to == endpoint(3));
    REQUIRE(std::holds_alternative<User>(sent[0].message));
    CHECK(std::get<User>(sent[0].message).payload == "payload");
}

TEST_CASE("Gossip: an oversized broadcast finishes at once, and the largest that fits is sent") {
    Script s(only_gossip());
    s.add_members(3);
    s.pass(20s);
    s.sent();
    // The 1400 bytes include 2 for the compound header, 2 for the part's length and 1 for the type.
    s.swim().broadcast(s.now, Tier::Event, Bytes(1396, 'x'), 7, s.out);
    CHECK(s.out.finished == std::vector<std::uint64_t>{7});
    CHECK(s.swim().sender().queued(Tier::Event) == 0);
    s.out.finished.clear();
    s.swim().broadcast(s.now, Tier::Event, Bytes(1395, 'x'), 8, s.out);
    CHECK(s.out.finished.empty());
    s.pass(20s);
    CHECK(s.out.finished == std::vector<std::uint64_t>{8});
    CHECK_FALSE(s.sent_of<User>().empty());
    CHECK(s.swim().next_deadline() == never);
}

TEST_CASE("Gossip: an oversized update is not queued, and drops the update that it replaces") {
    Config config = only_gossip();
    config.packet_budget = 300;
    Script s(config);
    s.add_members(8);
    s.pass(20s);
    s.alive(3, 2);
    REQUIRE(s.swim().sender().queued() == 1);
    s.alive(3, 3, Bytes(300, 'm'));
    CHECK(s.swim().sender().queued() == 0);
    CHECK(s.swim().next_deadline() == never);
    // The ticket of an oversized update still finishes.
    s.swim().update(s.now, Bytes(300, 'm'), 7, s.out);
    CHECK(s.out.finished == std::vector<std::uint64_t>{7});
}

TEST_CASE("Gossip: waits for the tick if broadcast_at_once is off") {
    Config config = only_gossip();
    config.broadcast_at_once = false;
    Script s(config);
    s.add_members(8);
    s.pass(20s);
    s.sent();
    // A tick has just passed, so the next one is 200 ms away.
    s.alive(9);
    const TimePoint tick = s.swim().next_deadline();
    CHECK(tick > s.now);
    s.pass(tick - s.now - 1ms);
    CHECK(s.sent().empty());
    s.pass(2ms);
    CHECK(s.sent_of<Alive>().size() == 3);
}

TEST_CASE("Gossip: under constant updates, extra rounds back off exponentially from 20 ms") {
    Script s(only_gossip());
    s.add_members(30);
    s.pass(20s);
    s.sent();
    std::vector<TimePoint> rounds;
    std::uint32_t incarnation = 2;
    const TimePoint end = s.now + 150ms;
    while (s.now < end) {
        ++incarnation;
        s.alive(2 + incarnation % 20, incarnation);
        s.pass(1ms);
        if (!s.sent_of<Alive>().empty())
            rounds.push_back(s.now);
    }
    // Extra rounds occur at about 1, 21, 61 and 141 ms. A regular tick may add another round.
    CHECK(rounds.size() >= 3);
    CHECK(rounds.size() <= 5);
    s.pass(1s);
}

TEST_CASE("Gossip: the queue drains at the normal rate when members share an endpoint") {
    Script s(only_gossip());
    for (unsigned i = 2; i < 200; ++i) {
        const Bytes who = name(i);
        s.receive(Alive{1, who, endpoint(2).ip(), endpoint(2).port(), "meta", vsn});
    }
    CHECK(s.swim().sender().queued() > 100);
    s.pass(10s);
    const std::size_t packets = s.out.datagrams.size();
    CHECK(packets > 0);
    CHECK(packets <= 50U * 3U + 1U);
    s.sent();
    s.pass(20min);
    CHECK(s.swim().sender().queued() == 0);
    CHECK(s.swim().next_deadline() == never);
}

TEST_CASE("Gossip: a backlog larger than one packet gets no extra round") {
    Script s(only_gossip());
    s.alive(2);
    s.pass(20s);
    s.sent();
    // 60 alive messages of about 70 bytes do not fit into 1400.
    s.add_members(60);
    REQUIRE(s.swim().next_deadline() <= s.now + 1ms);
    s.pass(1ms);
    CHECK(s.sent().empty());
    s.pass(1s);
    CHECK_FALSE(s.sent_of<Alive>().empty());
}

TEST_CASE("Gossip: membership updates and user events do not starve each other") {
    Script s(only_gossip());
    s.add_members(100);  // queues about 100 membership updates
    s.swim().broadcast(s.now, Tier::Event, Bytes(200, 'x'), 0, s.out);
    s.pass(300ms);
    CHECK(s.swim().sender().queued() > 50);
    CHECK_FALSE(s.sent_of<User>().empty());

    s.pass(1min);
    s.sent();
    for (int i = 0; i < 300; ++i)
        s.swim().broadcast(s.now, Tier::Event, Bytes(100, 'x'), 0, s.out);
    s.alive(101);
    s.pass(300ms);
    CHECK(s.swim().sender().queued(Tier::Event) > 50);
    CHECK_FALSE(s.sent_of<Alive>().empty());
}

TEST_CASE("Gossip: dead members receive gossip for a while, but members that left do not") {
    Script s(only_gossip());
    s.alive(2);
    s.alive(3);
    s.dead(2, 1, 3);
    s.dead(3, 1, 3);
    s.sent();
    std::set<Endpoint> to;
    for (int i = 0; i < 20; ++i) {
        s.alive(4, static_cast<std::uint32_t>(i) + 2);
        s.pass(1s);
        for (const Sent& one : s.sent())
            to.insert(one.to);
    }
    CHECK(to.count(endpoint(2)) == 1);
    CHECK(!to.contains(endpoint(3)));
    s.pass(20s);
    s.sent();
    s.alive(4, 100);
    s.pass(1s);
    for (const Sent& one : s.sent())
        CHECK(one.to == endpoint(4));
}
