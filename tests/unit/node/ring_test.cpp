// Tests drains, rings and ring status queries on one node (docs/ring.md).
#include <catch2/catch.hpp>

#include <algorithm>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/core/node/internal_responder.h"
#include "agent/core/node/node.h"
#include "agent/core/node/ring_updater.h"
#include "agent/core/ring/rings.h"

using namespace muster;
using namespace std::chrono_literals;

namespace {

NodeConfig config() {
    NodeConfig config;
    config.swim.name = "n1";
    config.swim.advertise = *Endpoint::from_bytes({"\x0a\x00\x00\x01", 4}, 7946);
    config.tags = {{"role", "web"}};
    return config;
}

struct NodeFixture {
    explicit NodeFixture(NodeConfig given = config()) : node(std::move(given)) {
        collect(node.start(now));
    }

    void collect(Effects effects) {
        for (RequestDone& one : effects.done)
            done.push_back(std::move(one));
        for (ring::Change& one : effects.ring_changes)
            ring_changes.push_back(std::move(one));
        snapshot_dirty = snapshot_dirty || effects.snapshot_dirty;
        node.recycle(std::move(effects));
        node.check();
    }
    void pass(Duration time) {
        const TimePoint end = now + time;
        while (node.next_deadline() <= end) {
            now = std::max(now, node.next_deadline());
            collect(node.tick(now));
        }
        now = end;
    }
    cluster::Tags announced() const { return cluster::decode_tags(node.member("n1")->tags); }
    const ring::Member& in_ring() const {
        return node.rings().all().front().in_use()->members().at(0);
    }

    TimePoint now{1000s};
    Node node;
    std::vector<RequestDone> done;
    std::vector<ring::Change> ring_changes;
    bool snapshot_dirty = false;
};

}  // namespace

TEST_CASE("Node: starts as a member of each ring whose filter it matches") {
    NodeConfig given = config();
    ring::RingConfig web;
    web.name = "web";
    web.filter = {{"role", "web"}};
    ring::RingConfig db;
    db.name = "db";
    db.filter = {{"role", "db"}};
    given.rings = {web, db};
    const NodeFixture a(given);
    CHECK(a.node.rings().find("web")->in_use()->members().size() == 1);
    CHECK(a.node.rings().find("db")->in_use()->members().empty());
    CHECK(a.node.rings().find("default")->in_use()->members().size() == 1);
    REQUIRE(a.ring_changes.size() == 2);
    CHECK(a.ring_changes[0].ring == "web");
    CHECK(a.ring_changes[1].ring == "default");
}

TEST_CASE("Node: a drain is announced, is saved, and zeroes the weight until cancelled") {
    NodeFixture a;
    CHECK_FALSE(a.node.draining());
    CHECK(a.announced() == cluster::Tags{{"muster", "1"}, {"role", "web"}});
    a.snapshot_dirty = false;
    a.collect(a.node.drain(a.now, 7, never));
    REQUIRE(a.done.size() == 1);
    CHECK(a.done[0].request == 7);
    CHECK(a.done[0].error.empty());
    CHECK(a.node.draining());
    CHECK(cluster::is_drained(a.announced()));
    CHECK(a.node.tags() == config().tags);
    CHECK(a.snapshot_dirty);
    CHECK(a.node.take_snapshot(a.now, false).state.drained_until == never);
    a.pass(20s);
    CHECK(a.in_ring().weight == 0);
    // Draining again does not announce anything.
    const std::uint32_t incarnation = a.node.incarnation();
    a.collect(a.node.drain(a.now, 8, a.now + 1h));
    CHECK(a.done.size() == 2);
    CHECK(a.node.incarnation() == incarnation);
    CHECK(a.node.drained_until() == a.now + 1h);
    a.collect(a.node.drain(a.now, 9, std::nullopt));
    CHECK(a.done.size() == 3);
    CHECK_FALSE(a.node.draining());
    CHECK_FALSE(cluster::is_drained(a.announced()));
    CHECK_FALSE(a.node.take_snapshot(a.now, false).state.drained_until);
    a.pass(20s);
    CHECK(a.in_ring().weight == 1);
}

TEST_CASE("Node: a timed drain ends exactly at its deadline") {
    NodeFixture a;
    a.collect(a.node.drain(a.now, 1, a.now + 30s));
    a.pass(30s - 1ns);
    CHECK(a.node.draining());
    a.pass(1ns);
    CHECK_FALSE(a.node.draining());
    CHECK_FALSE(cluster::is_drained(a.announced()));
}

TEST_CASE("Node: a drain continues after a restart unless it has expired") {
    NodeConfig given = config();
    given.snapshot.name = "n1";
    given.snapshot.advertise = given.swim.advertise;
    const TimePoint start{1000s};
    const auto [until, drained] = GENERATE_COPY(table<TimePoint, bool>(
        {{never, true}, {start + 1ns, true}, {start, false}, {start - 1h, false}}));
    given.snapshot.drained_until = until;
    const NodeFixture a(given);
    CHECK(a.node.draining() == drained);
    CHECK(cluster::is_drained(a.announced()) == drained);
}

TEST_CASE("Node: set_tags rejects the reserved muster tag") {
    NodeFixture a;
    const auto refused = a.node.set_tags(a.now, 1, {{"muster", "1d"}});
    REQUIRE_FALSE(refused);
    CHECK(refused.error().text == "the tag 'muster' is reserved for musterd: use a different name");
    CHECK(a.announced().at("muster") == "1");
}

TEST_CASE("Node: can be drained even with tags of the maximum size") {
    NodeFixture a;
    std::size_t size = 512;
    while (!a.node.set_tags(a.now, 1, {{"t", Bytes(size, 'x')}}))
        --size;
    REQUIRE(size > 480);
    a.collect(a.node.drain(a.now, 2, never));
    CHECK(cluster::is_drained(a.announced()));
    CHECK(a.announced().at("t").size() == size);
}

TEST_CASE("PendingResponses: bounds responses and spreads them out before their deadline") {
    PendingResponses answers(Random(1));
    const TimePoint now{1000s};
    const auto query = [&](Duration timeout, cluster::QueryHandle handle) {
        cluster::IncomingQuery heard;
        heard.handle = handle;
        heard.deadline = now + timeout;
        return heard;
    };
    CHECK(answers.next_deadline() == never);
    // An expired query gets no response.
    answers.add(now, query(0s, 1), 100);
    CHECK(answers.next_deadline() == never);
    for (cluster::QueryHandle handle = 0; handle < 2 * PendingResponses::max_pending; ++handle)
        answers.add(now, query(4s, handle), 100);
    // With 100 members, responses are due within 100 ms, which is under a quarter of the timeout.
    CHECK(answers.take_due(now - 1ns).empty());
    const auto taken = answers.take_due(now + 100ms);
    CHECK(taken.size() == PendingResponses::max_pending);
    CHECK(std::ranges::is_sorted(taken, [](const auto& a, const auto& b) { return a.at < b.at; }));
    CHECK(taken.front().at < now + 20ms);
    CHECK(taken.back().at > now + 80ms);
    CHECK(answers.next_deadline() == never);
}

TEST_CASE("RingUpdater: a held-out member replaces the last other owner") {
    const TimePoint now{1000s};
    cluster::Members members(10);
    cluster::Members::Events events;
    RingUpdater updater(members);
    updater.start(now, {}, /*wait_for_join=*/false);
    const auto only_owner = [&](Duration later) {
        for (const Bytes& name : members.take_touched())
            updater.update_member(now + later, name, /*held_out=*/false);
        std::vector<ring::Change> changes;
        updater.tick(now + later, StartPhase::Joined, changes);
        REQUIRE(changes.at(0).after->members().size() == 1);
        return changes.at(0).after->members().front().name;
    };
    swim::WireEvent event{};
    for (const char* name : {"held", "other"}) {
        event.name = name;
        members.joined(now, event, {}, nullptr, events);
    }
    members.hold(now, "held", {}, events);
    CHECK(only_owner(0s) == "other");
    members.left(now + 1min, event, events);
    CHECK(only_owner(1min) == "held");
}
