// Tests what a snapshot saves and how it is restored: first the individual rules, then restarts of
// a whole node.
#include "agent/core/node/snapshot.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <limits>

#include "agent/core/cluster/user_events/user_event.h"
#include "agent/core/cluster/wire/messages.h"
#include "agent/core/node/node.h"
#include "agent/features/services/driver/publication.h"
#include "agent/features/services/driver/start_roster.h"
#include "swim/wire/codec.h"
#include "swim/wire/packet.h"
#include "swim/wire/stream.h"

using namespace muster;
using namespace std::chrono_literals;
using cluster::SavedMember;
using cluster::Status;

namespace {

Endpoint endpoint(unsigned i) {
    const char ip[4] = {10, 0, 0, static_cast<char>(i)};
    return *Endpoint::from_bytes({ip, 4}, 7946);
}

constexpr TimePoint now{1000h};

Snapshot snapshot_of(const Bytes& name, unsigned i) {
    Snapshot snapshot;
    snapshot.name = name;
    snapshot.advertise = endpoint(i);
    snapshot.incarnation = 7;
    return snapshot;
}

SavedMember one(const Bytes& name, Status status, TimePoint since = now - 1min) {
    return {name, endpoint(9), "", {}, status, 3, 5, since};
}

std::vector<Bytes> names(const std::vector<SavedMember>& members) {
    std::vector<Bytes> out;
    out.reserve(members.size());
    for (const SavedMember& member : members)
        out.push_back(member.name);
    return out;
}

}  // namespace

TEST_CASE("previous_run: applies only if the name is unchanged") {
    CHECK(previous_run(snapshot_of("n1", 1), "n1") == swim::PreviousRun{endpoint(1), 7, false});
    CHECK_FALSE(previous_run(snapshot_of("n1", 1), "n2"));
    CHECK_FALSE(previous_run({}, "n1"));
}

TEST_CASE("should_rejoin: after a leave, requires seeds or rejoin_after_leave") {
    using Row = std::tuple<bool, bool, bool, bool>;
    const auto [left, has_seeds, rejoin_after_leave, expected] =
        GENERATE(table<bool, bool, bool, bool>(
            {Row{false, false, false, true}, Row{false, true, false, true},
             Row{false, false, true, true}, Row{true, false, false, false},
             Row{true, true, false, true}, Row{true, false, true, true}}));
    Snapshot snapshot = snapshot_of("n1", 1);
    snapshot.left = left;
    CHECK(should_rejoin(snapshot, has_seeds, rejoin_after_leave) == expected);
    CHECK_FALSE(should_rejoin({}, has_seeds, rejoin_after_leave));
}

TEST_CASE("restore_members: keeps or drops a member by its status and age") {
    cluster::Config config;
    config.reconnect_timeout = 24h;
    config.tombstone_timeout = 12h;
    config.forget_after = 100h;
    using Row = std::tuple<Status, Duration, bool>;
    const auto [status, age, kept] = GENERATE(table<Status, Duration, bool>({
        Row{Status::Alive, 900h, true},
        Row{Status::Leaving, 900h, true},
        Row{Status::Failed, 100h, true},
        Row{Status::Failed, 101h, false},
        Row{Status::Left, 12h, true},
        Row{Status::Left, 13h, false},
        Row{Status::None, 0h, false},
        Row{Status::Failed, -5h, true},
    }));
    CAPTURE(status, age.count());
    Snapshot snapshot = snapshot_of("n1", 1);
    snapshot.members = {one("n2", status, now - age), one("n1", Status::Alive)};
    const RestoredMembers restored = restore_members(now, snapshot, "n1", config);
    CHECK(restored.members.size() == (kept ? 1U : 0U));
    CHECK(restored.forgotten.size() == (kept ? 1U : 2U));
    if (kept) {
        CHECK(restored.members[0].since <= now);
        CHECK((restored.members[0].since == now) == (was_present(status) || age < 0h));
    }
}

TEST_CASE("restore_members: keeps the most recent members when over the limit") {
    cluster::Config config;
    config.max_members = 2;
    Snapshot snapshot = snapshot_of("n1", 1);
    snapshot.members = {one("old", Status::Failed, now - 3h), one("new", Status::Failed, now - 1h),
                        one("here", Status::Alive, now - 9h)};
    const RestoredMembers restored = restore_members(now, snapshot, "n1", config);
    std::vector<Bytes> kept = names(restored.members);
    std::ranges::sort(kept);
    CHECK(kept == std::vector<Bytes>{"here", "new"});
    CHECK(restored.forgotten == std::vector<Bytes>{"old"});
}

TEST_CASE("tags_after_restart: gives the same tags as a reload") {
    const cluster::Tags before{{"role", "web"}, {"zone", "a"}, {"rack", "1"}};
    const cluster::Tags current{{"role", "web"}, {"zone", "b"}, {"build", "7"}};
    Snapshot saved;
    save_tags(before, current, saved);
    CHECK(saved.live_tags == cluster::Tags{{"zone", "b"}, {"build", "7"}});
    CHECK(tags_after_restart(saved, before) == current);
    const cluster::Tags edited{{"zone", "c"}, {"rack", "2"}, {"build", "8"}};
    CHECK(tags_after_restart(saved, edited) == edited);
    CHECK(tags_after_restart(saved, {}) == cluster::Tags{{"build", "7"}});
    saved.overridden_tags.clear();  // older versions did not save them
    CHECK(tags_after_restart(saved, before) ==
          cluster::Tags{{"role", "web"}, {"zone", "a"}, {"rack", "1"}, {"build", "7"}});
}

TEST_CASE("tags_after_reload: changes only the tags that changed in the configuration") {
    const cluster::Tags before{{"role", "web"}, {"zone", "a"}, {"old", "1"}, {"rack", "1"}};
    const cluster::Tags after{{"role", "web"}, {"zone", "b"}, {"new", "1"}, {"rack", "2"}};
    // The tags role, rack and build were set at runtime.
    const cluster::Tags current{
        {"role", "db"}, {"zone", "a"}, {"old", "1"}, {"rack", "9"}, {"build", "7"}};
    CHECK(
        tags_after_reload(current, before, after) ==
        cluster::Tags{{"role", "db"}, {"zone", "b"}, {"new", "1"}, {"rack", "2"}, {"build", "7"}});
    CHECK(tags_after_reload(current, after, after) == current);
}

TEST_CASE("tags_at_start: drops runtime tags that do not fit with the configured tags") {
    const cluster::Tags configured{{"role", Bytes(300, 'x')}};
    const cluster::Tags wanted{{"role", Bytes(300, 'x')}, {"note", Bytes(300, 'y')}};
    CHECK(tags_at_start(configured, wanted) == configured);
}

// ---- a whole node ----

namespace {

// One run of a node. Records its effects, including whether the snapshot is dirty.
struct SnapshotFixture {
    explicit SnapshotFixture(NodeConfig config) : node(std::move(config)) {
        collect(node.start(at));
    }

    void collect(Effects effects) {
        dirty = effects.snapshot_dirty;
        can_wait = effects.snapshot_can_wait;
        for (const swim::Datagram& one : effects.wire.datagrams)
            packets.emplace_back(one.to, effects.wire.view(one));
        for (swim::StreamOpen& one : effects.wire.opens)
            opens.push_back(std::move(one));
        for (MemberEvent& one : effects.events)
            events.push_back(std::move(one));
        for (Notice& one : effects.notices)
            notices.push_back(std::move(one));
        node.recycle(std::move(effects));
        node.check();
    }
    template <class M>
    void receive(const M& message, unsigned from) {
        Bytes packet;
        encode(message, packet);
        collect(node.receive(at, endpoint(from), packet));
    }
    void receive_alive(const Bytes& name, unsigned i, std::uint32_t incarnation = 1) {
        receive(swim::Alive{incarnation, name, endpoint(i).ip(), 7946, no_tags, vsn}, i);
    }
    // n2 declares a member dead, and the member does not refute that.
    void fail(const Bytes& name, std::uint32_t incarnation) {
        receive(swim::Ack{0, {}}, 2);  // this node is not isolated
        receive(swim::Dead{incarnation, name, "n2"}, 2);
        pass(1s);
    }
    // Returns the target name and sequence number of each ping sent since the last call.
    std::vector<std::pair<Bytes, std::uint32_t>> pings() {
        std::vector<std::pair<Bytes, std::uint32_t>> out;
        for (const auto& [to, packet] : packets) {
            swim::PacketReader reader;
            reader.decode(packet);
            for (const swim::Message& message : reader.messages())
                if (const auto* ping = std::get_if<swim::Ping>(&message))
                    out.emplace_back(ping->node, ping->sequence);
        }
        packets.clear();
        return out;
    }
    void pass(Duration time) {
        const TimePoint end = at + time;
        while (node.next_deadline() <= end) {
            at = std::max(at, node.next_deadline());
            collect(node.tick(at));
        }
        at = end;
    }

    static inline const Bytes vsn{"\x01\x05\x02\x02\x05\x05", 6};
    static inline const Bytes no_tags{"\xff\x80", 2};

    TimePoint at = now;
    Node node;
    std::vector<std::pair<Endpoint, Bytes>> packets;
    std::vector<swim::StreamOpen> opens;
    std::vector<MemberEvent> events;
    std::vector<Notice> notices;
    bool dirty = false;
    bool can_wait = false;
};

NodeConfig config(Snapshot snapshot = {}) {
    NodeConfig config;
    config.swim.name = "n1";
    config.swim.advertise = endpoint(1);
    config.tags = {{"role", "web"}};
    config.snapshot = std::move(snapshot);
    return config;
}

Bytes user_event(cluster::LamportTime ltime) {
    Bytes bytes{
        "\x08\x03\x84\xa2"
        "CC\xc2\xa5LTime",
        13};
    bytes.push_back(static_cast<char>(ltime));  // below 128
    bytes += Bytes(
        "\xa4Name\xa1"
        "e\xa7Payload\xc0",
        16);
    return bytes;
}

}  // namespace

TEST_CASE("Node: saves the previous run's address until it has reached a member") {
    Snapshot snapshot = snapshot_of("n1", 7);
    const bool has_members = GENERATE(true, false);
    if (has_members)
        snapshot.members = {one("n2", Status::Alive)};
    SnapshotFixture fixture(config(snapshot));
    fixture.pass(10s);
    CHECK(fixture.node.take_snapshot(fixture.at, /*full=*/false).state.advertise ==
          endpoint(has_members ? 7 : 1));
    fixture.receive_alive("n3", 3);
    CHECK(fixture.dirty);
    CHECK(fixture.node.take_snapshot(fixture.at, /*full=*/false).state.advertise == endpoint(1));
}

TEST_CASE("Node: marks the snapshot dirty at startup and after each relevant change") {
    SnapshotFixture fixture(config());
    CHECK(fixture.dirty);
    SnapshotDelta first = fixture.node.take_snapshot(fixture.at, /*full=*/false);
    CHECK(first.state.name == "n1");
    CHECK(first.state.advertise == endpoint(1));
    CHECK(first.state.incarnation == 1);
    CHECK_FALSE(first.state.left);
    CHECK(first.state.members.empty());
    fixture.pass(5s);
    CHECK_FALSE(fixture.dirty);

    fixture.receive_alive("n2", 2);
    CHECK(fixture.dirty);
    const SnapshotDelta second = fixture.node.take_snapshot(fixture.at, false);
    REQUIRE(second.state.members.size() == 1);
    CHECK(second.state.members[0].name == "n2");
    CHECK(second.state.members[0].endpoint == endpoint(2));
    CHECK(second.state.members[0].status == Status::Alive);
    fixture.pass(10ms);
    CHECK_FALSE(fixture.dirty);

    fixture.collect(fixture.node.receive(fixture.at, endpoint(2), user_event(100)));
    CHECK(fixture.dirty);
    CHECK(fixture.node.take_snapshot(fixture.at, false).state.clocks.event == 100);
    auto set = fixture.node.set_tags(fixture.at, 1, {{"role", "web"}, {"live", "yes"}});
    REQUIRE(set);
    fixture.collect(*std::move(set));
    CHECK(fixture.dirty);
    CHECK(fixture.node.take_snapshot(fixture.at, false).state.live_tags ==
          cluster::Tags{{"live", "yes"}});
    // Tags from a reload count as configured tags and are not saved.
    fixture.collect(fixture.node.call(fixture.at, &Publication::configure, RequestId{3},
                                      cluster::Tags{{"role", "db"}}, Publication::Offers()));
    CHECK(fixture.node.tags() == cluster::Tags{{"role", "db"}, {"live", "yes"}});
    CHECK(fixture.node.take_snapshot(fixture.at, false).state.live_tags ==
          cluster::Tags{{"live", "yes"}});
    fixture.receive(swim::Suspect{3, "n1", "n2"}, 2);
    CHECK(fixture.dirty);
    CHECK(fixture.node.take_snapshot(fixture.at, false).state.incarnation == 4);
    fixture.collect(fixture.node.leave(fixture.at, 2));
    CHECK(fixture.dirty);
    CHECK(fixture.node.take_snapshot(fixture.at, false).state.left);
}

TEST_CASE("Node: check_force_leave rejects live and unknown members") {
    NodeConfig forgetful = config();
    forgetful.cluster.reconnect_timeout = 1h;
    forgetful.swim.probe_interval = {};  // no peer responds here
    SnapshotFixture fixture(forgetful);
    fixture.receive_alive("n2", 2);
    CHECK(fixture.node.check_force_leave("n3").error().text ==
          "no member is named n3 (see `muster members`)");
    fixture.receive_alive("n3", 3);
    CHECK(fixture.node.check_force_leave("n3").error().text ==
          "n3 is alive: run `muster leave` there (if its host just crashed, wait until it is "
          "marked failed)");
    fixture.fail("n3", 1);
    CHECK(fixture.node.check_force_leave("n3"));
    fixture.receive_alive("n3", 3, 2);
    fixture.fail("n3", 2);
    fixture.receive_alive("n3", 3, 3);
    CHECK_THAT(fixture.node.check_force_leave("n3").error().text,
               Catch::StartsWith("n3 is held out but responding: run `muster leave` there"));
    // A held-out member counts as failed only, even while it is suspected.
    fixture.receive(swim::Suspect{3, "n3", "n2"}, 2);
    CHECK(fixture.node.stats().failed == 1);
    CHECK(fixture.node.stats().suspect == 0);
    fixture.receive_alive("n3", 3, 4);
    // The member is reaped but stays on the reconnect list.
    fixture.fail("n3", 4);
    fixture.pass(2h);
    REQUIRE_FALSE(fixture.node.member("n3"));
    CHECK(fixture.node.check_force_leave("n3"));
    fixture.collect(*fixture.node.member_request(fixture.at, 1, ForceLeave{"n3", /*prune=*/true}));
    CHECK_FALSE(fixture.node.check_force_leave("n3"));
}

TEST_CASE("Node: tracks no changed members if snapshots are disabled") {
    NodeConfig forgetful = config();
    forgetful.saves_snapshots = false;
    SnapshotFixture fixture(std::move(forgetful));
    fixture.receive_alive("n2", 2);
    CHECK_FALSE(fixture.dirty);
    CHECK(fixture.node.take_snapshot(fixture.at, /*full=*/false).state.members.empty());
}

TEST_CASE("Node: a full snapshot has all members, and a delta removes a pruned one") {
    SnapshotFixture fixture(config());
    fixture.receive_alive("n2", 2);
    fixture.receive_alive("n3", 3);
    (void)fixture.node.take_snapshot(fixture.at, false);
    CHECK(fixture.node.take_snapshot(fixture.at, /*full=*/true).state.members.size() == 2);
    fixture.fail("n3", 1);
    fixture.collect(*fixture.node.member_request(fixture.at, 1, ForceLeave{"n3", /*prune=*/true}));
    const SnapshotDelta change = fixture.node.take_snapshot(fixture.at, false);
    CHECK(change.forgotten == std::vector<Bytes>{"n3"});
    CHECK(change.state.members.empty());
}

// A reaped member is no longer listed, but it is still on the reconnect list.
TEST_CASE("Node: a forced leave removes a reaped member from the snapshot") {
    NodeConfig brief = config();
    brief.cluster.reconnect_timeout = 1min;
    SnapshotFixture fixture(std::move(brief));
    fixture.receive_alive("n2", 2);
    fixture.receive(swim::Dead{1, "n2", "n3"}, 3);
    fixture.pass(2min);
    REQUIRE_FALSE(fixture.node.member("n2"));
    (void)fixture.node.take_snapshot(fixture.at, false);
    fixture.collect(*fixture.node.member_request(fixture.at, 1, ForceLeave{"n2", /*prune=*/true}));
    CHECK(fixture.dirty);
    CHECK(fixture.node.take_snapshot(fixture.at, false).forgotten == std::vector<Bytes>{"n2"});
}

TEST_CASE("Node: removes a member from the snapshot after forget_after") {
    NodeConfig brief = config();
    brief.cluster.reconnect_timeout = 1min;
    brief.cluster.forget_after = 1h;
    SnapshotFixture fixture(std::move(brief));
    fixture.receive_alive("n2", 2);
    fixture.receive(swim::Dead{1, "n2", "n3"}, 3);
    fixture.pass(30min);
    REQUIRE_FALSE(fixture.node.member("n2"));
    CHECK(fixture.node.take_snapshot(fixture.at, false).forgotten.empty());
    fixture.pass(31min);
    CHECK(fixture.dirty);
    CHECK(fixture.node.take_snapshot(fixture.at, false).forgotten == std::vector<Bytes>{"n2"});
}

TEST_CASE("Node: a restart raises the incarnation and restores clocks and runtime tags") {
    Snapshot snapshot = snapshot_of("n1", 1);
    snapshot.clocks = {40, 50, 60};
    snapshot.live_tags = {{"role", "db"}, {"live", "yes"}};
    snapshot.coordinate = cluster::Coordinate{{1, 2, 3, 4, 5, 6, 7, 8}, 0.5, -0.25, 0.125};
    SnapshotFixture fixture(config(snapshot));
    CHECK(fixture.node.coordinate("n1") == snapshot.coordinate);
    CHECK(fixture.node.take_snapshot(fixture.at, false).state.coordinate == snapshot.coordinate);
    CHECK(fixture.node.incarnation() == 8);
    CHECK(fixture.node.tags() == cluster::Tags{{"role", "web"}, {"live", "yes"}});
    const NodeStats stats = fixture.node.stats();
    CHECK(stats.member_time == 41);
    CHECK(stats.event_time == 51);
    CHECK(stats.query_time == 61);
}

TEST_CASE("Node: does not restore an invalid coordinate") {
    Snapshot snapshot = snapshot_of("n1", 1);
    snapshot.coordinate = cluster::Coordinate{};
    snapshot.coordinate->vec[3] = std::numeric_limits<double>::quiet_NaN();
    CHECK(SnapshotFixture(config(snapshot)).node.coordinate("n1") == cluster::Coordinate{});
}

TEST_CASE("Node: restarts at incarnation 1 after the maximum incarnation") {
    Snapshot snapshot = snapshot_of("n1", 1);
    snapshot.incarnation = 4294967295U;
    CHECK(SnapshotFixture(config(snapshot)).node.incarnation() == 1);
}

TEST_CASE("Node: rebroadcasts only events that are newer than the snapshot") {
    Snapshot snapshot = snapshot_of("n1", 1);
    snapshot.clocks = {0, 50, 0};
    SnapshotFixture fixture(config(snapshot));
    fixture.receive_alive("n2", 2);
    fixture.pass(5s);
    const auto news = [&](cluster::LamportTime ltime) {
        fixture.collect(fixture.node.receive(fixture.at, endpoint(2), user_event(ltime)));
        return fixture.node.stats().event_queue;
    };
    CHECK(news(50) == 0);
    CHECK(news(3) == 0);
    CHECK(news(51) == 1);
}

TEST_CASE("Node: restored members keep their status, but live ones are failed until seen") {
    Snapshot snapshot = snapshot_of("n1", 1);
    snapshot.members = {one("here", Status::Alive), one("gone", Status::Failed, now - 1h),
                        one("left", Status::Left, now - 2h)};
    SnapshotFixture fixture(config(snapshot));
    CHECK(fixture.node.member_count() == 4);
    CHECK(fixture.node.member("here")->status == Status::Failed);
    CHECK(fixture.node.member("gone")->status == Status::Failed);
    CHECK(fixture.node.member("gone")->since == now - 1h);
    CHECK(fixture.node.member("left")->status == Status::Left);
    CHECK(fixture.node.member("left")->since == now - 2h);
    REQUIRE(fixture.events.size() == 1);  // this node's own join
    // Only the member that was alive is pinged by name at once.
    const auto pings = fixture.pings();
    REQUIRE(pings.size() == 1);
    CHECK(pings[0].first == "here");
    CHECK(fixture.opens.empty());
    fixture.receive(swim::Ack{pings[0].second, {}}, 9);
    REQUIRE(fixture.opens.size() == 1);
    CHECK(fixture.opens[0].to == endpoint(9));
    fixture.receive_alive("here", 9, 6);
    CHECK(fixture.node.member("here")->status == Status::Alive);
    REQUIRE(fixture.events.size() == 2);
    CHECK(fixture.events[1].kind == MemberEvent::Kind::Join);
    // The failed member is pinged later. The member that left is never pinged.
    fixture.pass(1h);
    bool gone = false;
    for (const auto& [name, sequence] : fixture.pings()) {
        gone = gone || name == "gone";
        CHECK(name != "left");
    }
    CHECK(gone);
}

TEST_CASE("Node: contacts no member when started without seeds after a leave") {
    Snapshot snapshot = snapshot_of("n1", 1);
    snapshot.left = true;
    snapshot.clocks = {5, 5, 5};
    snapshot.members = {one("here", Status::Alive)};
    SnapshotFixture fixture(config(snapshot));
    fixture.pass(1h);
    CHECK(fixture.pings().empty());
    CHECK(fixture.node.member_count() == 1);
    CHECK(fixture.node.stats().event_time == 6);
    CHECK(fixture.node.incarnation() == 8);
    // The members stay in the snapshot, in case a later start is configured to rejoin.
    CHECK(fixture.node.take_snapshot(fixture.at, false).forgotten.empty());
}

TEST_CASE("Node: announces its restart after merging a large state") {
    SnapshotFixture other(config());
    swim::PushPullMessage request;
    request.join = true;
    const Effects replied =
        other.node.receive_stream(other.at, {1, /*inbound=*/true}, endpoint(1), request);
    swim::StreamDecoder decoder;
    REQUIRE(decoder.feed(replied.wire.replies.at(0).bytes) == swim::StreamDecoder::Progress::Done);
    swim::PushPullMessage state = std::get<swim::PushPullMessage>(decoder.message());
    std::vector<Bytes> names;
    names.reserve(1500);
    for (int i = 0; i < 1500; ++i)
        names.push_back("m" + std::to_string(i));
    state.nodes.clear();
    const Endpoint there = endpoint(9);
    for (const Bytes& name : names) {
        state.nodes.push_back({name, there.ip(), 7946, SnapshotFixture::no_tags, 1, /*state=*/0,
                               SnapshotFixture::vsn});
    }
    Snapshot snapshot = snapshot_of("n1", 1);
    snapshot.members = {one("m0", Status::Alive)};
    SnapshotFixture fixture(config(snapshot));
    fixture.receive(swim::Ack{fixture.pings().at(0).second, {}}, 9);
    REQUIRE(fixture.opens.size() == 1);
    const auto has_announced = [&] {
        swim::PacketReader reader;
        for (const auto& [to, packet] : fixture.packets) {
            reader.decode(packet);
            for (const swim::Message& message : reader.messages()) {
                const auto* user = std::get_if<swim::User>(&message);
                if (user != nullptr && cluster::decode_join(user->payload))
                    return true;
            }
        }
        return false;
    };
    REQUIRE_FALSE(has_announced());
    fixture.collect(
        fixture.node.receive_stream(fixture.at, fixture.opens.front().id, endpoint(9), state));
    fixture.pass(5s);
    CHECK(has_announced());
}

TEST_CASE("Node: a user event waits for the peer's clock in a large cluster") {
    cluster::PushPull peer;
    peer.event_ltime = 9000;
    Bytes user_state;
    cluster::encode(peer, user_state);
    swim::PushPullMessage state;
    state.user_state = user_state;
    std::vector<Bytes> peers;
    peers.reserve(1500);
    const Endpoint there = endpoint(9);
    for (int i = 0; i < 1500; ++i) {
        const Bytes& name = peers.emplace_back("m" + std::to_string(i));
        state.nodes.push_back({name, there.ip(), 7946, SnapshotFixture::no_tags, 1, /*state=*/0,
                               SnapshotFixture::vsn});
    }
    Snapshot snapshot = snapshot_of("n1", 1);
    snapshot.members = {one("m0", Status::Alive)};
    SnapshotFixture fixture(config(snapshot));
    Result<Effects> deferred =
        fixture.node.user_event(fixture.at, 1, "early", "", /*coalesce=*/false);
    REQUIRE(deferred);
    fixture.collect(*std::move(deferred));
    fixture.receive(swim::Ack{fixture.pings().at(0).second, {}}, 9);
    REQUIRE(fixture.opens.size() == 1);
    fixture.collect(
        fixture.node.receive_stream(fixture.at, fixture.opens.front().id, there, state));
    fixture.pass(100ms);
    CHECK(fixture.node.stats().event_time == 9001);
}

TEST_CASE("Node: omits possibly stale members from push/pulls after a suspend") {
    SnapshotFixture fixture(config());
    fixture.receive_alive("n2", 2);
    const auto tells_of = [&](const char* name) {
        swim::PushPullMessage request;
        request.join = true;
        const Effects replied =
            fixture.node.receive_stream(fixture.at, {1, /*inbound=*/true}, endpoint(3), request);
        swim::StreamDecoder decoder;
        REQUIRE(decoder.feed(replied.wire.replies.at(0).bytes) ==
                swim::StreamDecoder::Progress::Done);
        const auto& nodes = std::get<swim::PushPullMessage>(decoder.message()).nodes;
        return std::ranges::contains(nodes, name, &swim::NodeState::name);
    };
    fixture.node.set_wall(fixture.at, 500'000h);
    CHECK(tells_of("n2"));
    fixture.node.set_wall(fixture.at, 500'000h + 20s);
    CHECK(tells_of("n2"));
    fixture.node.set_wall(fixture.at, 500'001h);
    CHECK_FALSE(tells_of("n2"));
    // The jump may have been only a clock correction, so a push/pull soon refreshes the state.
    fixture.opens.clear();
    fixture.pass(3s);
    const auto exchanges = [&] {
        return std::ranges::count_if(fixture.opens, [](const auto& open) {
            swim::StreamDecoder decoder;
            return decoder.feed(open.bytes) == swim::StreamDecoder::Progress::Done &&
                   std::holds_alternative<swim::PushPullMessage>(decoder.message());
        });
    };
    CHECK(exchanges() == 1);
}

TEST_CASE("Node: a full snapshot keeps the members saved before a leave") {
    Snapshot snapshot = snapshot_of("n1", 1);
    snapshot.left = true;
    snapshot.members = {one("n2", Status::Alive)};
    SnapshotFixture fixture(config(snapshot));
    const SnapshotDelta whole = fixture.node.take_snapshot(fixture.at, /*full=*/true);
    CHECK(whole.state.left);
    CHECK(names(whole.state.members) == std::vector<Bytes>{"n2"});
}

TEST_CASE("Node: does not list a restored leave in push/pulls") {
    Snapshot snapshot = snapshot_of("n1", 1);
    snapshot.members = {one("left", Status::Left)};
    SnapshotFixture fixture(config(snapshot));
    swim::PushPullMessage request;
    request.join = true;
    Effects effects =
        fixture.node.receive_stream(fixture.at, {1, /*inbound=*/true}, endpoint(2), request);
    REQUIRE(effects.wire.replies.size() == 1);
    const Bytes reply = effects.wire.replies[0].bytes;
    swim::StreamDecoder decoder;
    REQUIRE(decoder.feed(reply) == swim::StreamDecoder::Progress::Done);
    const auto* state = std::get_if<swim::PushPullMessage>(&decoder.message());
    REQUIRE(state != nullptr);
    swim::Scratch scratch;
    const auto told = cluster::decode_push_pull(state->user_state, scratch);
    REQUIRE(told);
    CHECK(told->status_ltimes.size() == 2);
    CHECK(told->left_members.empty());
    fixture.collect(std::move(effects));
}

TEST_CASE("Node: only other members' tags and user events can wait for the snapshot") {
    SnapshotFixture fixture(config());
    const auto receive_event = [&](cluster::LamportTime ltime, bool coalesce) {
        const Result<Bytes> event =
            cluster::encode_user_event({coalesce, ltime, "deploy", std::nullopt}, 512);
        const Bytes packet = static_cast<char>(swim::MessageType::User) + *event;
        fixture.collect(fixture.node.receive(fixture.at, endpoint(2), packet));
    };
    const auto receive_tag = [&](std::uint32_t incarnation) {
        const Bytes tags = *cluster::encode_tags({{"version", std::to_string(incarnation)}});
        fixture.receive(
            swim::Alive{incarnation, "n2", endpoint(2).ip(), 7946, tags, SnapshotFixture::vsn}, 2);
    };
    fixture.receive_alive("n2", 2);
    (void)fixture.node.take_snapshot(fixture.at, false);
    receive_event(1, false);
    CHECK((fixture.dirty && fixture.can_wait));
    receive_tag(2);
    CHECK((fixture.dirty && fixture.can_wait));

    SECTION("a member joins, and later tags do not postpone that") {
        fixture.receive_alive("n3", 3);
        receive_tag(3);
        CHECK((fixture.dirty && !fixture.can_wait));
    }
    SECTION("a client sends an event") {
        fixture.collect(*fixture.node.user_event(fixture.at, 1, "own", "", false));
        CHECK((fixture.dirty && !fixture.can_wait));
    }
    SECTION("a coalesced event is delivered") {
        receive_event(2, true);
        fixture.at += 1s;
        fixture.collect(fixture.node.tick(fixture.at));
        CHECK((fixture.dirty && !fixture.can_wait));
    }
    SECTION("many events arrive") {
        for (cluster::LamportTime ltime = 2; ltime < 300; ++ltime)
            receive_event(ltime, false);
        CHECK((fixture.dirty && !fixture.can_wait));
    }
    SECTION("many tags change") {
        for (std::uint32_t incarnation = 3; incarnation < 300; ++incarnation)
            receive_tag(incarnation);
        CHECK((fixture.dirty && !fixture.can_wait));
    }
}
