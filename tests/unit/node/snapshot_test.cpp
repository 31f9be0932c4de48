// What is remembered over restarts, and what a start makes of it: the rules, and a whole node that
// ends and comes back.
#include "agent/node/snapshot.h"

#include <catch2/catch.hpp>
#include <limits>

#include "agent/cluster/user_event.h"
#include "agent/cluster/wire/messages.h"
#include "agent/node/node.h"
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

Snapshot memory_of(const Bytes& name, unsigned i) {
    Snapshot memory;
    memory.name = name;
    memory.advertise = endpoint(i);
    memory.incarnation = 7;
    return memory;
}

SavedMember one(const Bytes& name, Status status, TimePoint since = now - 1min) {
    return {name, endpoint(9), "", {}, status, 3, 5, since};
}

std::vector<Bytes> names(const std::vector<SavedMember>& members) {
    std::vector<Bytes> out;
    out.reserve(members.size());
    for (const SavedMember& member : members) {
        out.push_back(member.name);
    }
    return out;
}

}  // namespace

TEST_CASE("the life before is swim's business only under the same name") {
    CHECK(previous_run(memory_of("n1", 1), "n1") == swim::PreviousRun{endpoint(1), 7, false});
    CHECK_FALSE(previous_run(memory_of("n1", 1), "n2"));
    CHECK_FALSE(previous_run({}, "n1"));
}

TEST_CASE("after a graceful leave nobody is looked for, unless somebody says so") {
    using Row = std::tuple<bool, bool, bool, bool>;
    const auto [left, has_seeds, rejoin_after_leave, expected] =
        GENERATE(table<bool, bool, bool, bool>(
            {Row{false, false, false, true}, Row{false, true, false, true},
             Row{false, false, true, true}, Row{true, false, false, false},
             Row{true, true, false, true}, Row{true, false, true, true}}));
    Snapshot memory = memory_of("n1", 1);
    memory.left = left;
    CHECK(should_rejoin(memory, has_seeds, rejoin_after_leave) == expected);
    CHECK_FALSE(should_rejoin({}, has_seeds, rejoin_after_leave));
}

TEST_CASE("who is remembered depends on the state and its age") {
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
    Snapshot memory = memory_of("n1", 1);
    memory.members = {one("n2", status, now - age), one("n1", Status::Alive)};
    const RestoredMembers recalled = restore_members(now, memory, "n1", config);
    CHECK(recalled.members.size() == (kept ? 1U : 0U));
    CHECK(recalled.forgotten.size() == (kept ? 1U : 2U));
    if (kept) {
        CHECK(recalled.members[0].since <= now);
        CHECK((recalled.members[0].since == now) == (was_present(status) || age < 0h));
    }
}

TEST_CASE("of too many the most recent are remembered") {
    cluster::Config config;
    config.max_members = 2;
    Snapshot memory = memory_of("n1", 1);
    memory.members = {one("old", Status::Failed, now - 3h), one("new", Status::Failed, now - 1h),
                      one("here", Status::Alive, now - 9h)};
    const RestoredMembers recalled = restore_members(now, memory, "n1", config);
    std::vector<Bytes> kept = names(recalled.members);
    std::sort(kept.begin(), kept.end());
    CHECK(kept == std::vector<Bytes>{"here", "new"});
    CHECK(recalled.forgotten == std::vector<Bytes>{"old"});
}

TEST_CASE("tags set live survive where the configuration is silent") {
    const cluster::Tags before{{"role", "web"}, {"zone", "a"}};
    const cluster::Tags current{{"role", "web"}, {"zone", "b"}, {"build", "7"}};
    const cluster::Tags live = live_tags(before, current);
    CHECK(live == cluster::Tags{{"zone", "b"}, {"build", "7"}});
    // The same configuration, another one, none at all.
    CHECK(tags_at_start(before, live) ==
          cluster::Tags{{"role", "web"}, {"zone", "a"}, {"build", "7"}});
    CHECK(tags_at_start({{"build", "8"}}, live) == cluster::Tags{{"zone", "b"}, {"build", "8"}});
    CHECK(tags_at_start({}, live) == live);
}

TEST_CASE("a reload changes the tags that the configuration has changed, and no other") {
    const cluster::Tags before{{"role", "web"}, {"zone", "a"}, {"old", "1"}, {"rack", "1"}};
    const cluster::Tags now{{"role", "web"}, {"zone", "b"}, {"new", "1"}, {"rack", "2"}};
    // What was set while it ran: role, rack and build.
    const cluster::Tags current{
        {"role", "db"}, {"zone", "a"}, {"old", "1"}, {"rack", "9"}, {"build", "7"}};
    CHECK(
        tags_after_reload(current, before, now) ==
        cluster::Tags{{"role", "db"}, {"zone", "b"}, {"new", "1"}, {"rack", "2"}, {"build", "7"}});
    CHECK(tags_after_reload(current, now, now) == current);
}

TEST_CASE("live tags that do not fit beside the configured ones are left out") {
    const cluster::Tags configured{{"role", Bytes(300, 'x')}};
    const cluster::Tags live{{"note", Bytes(300, 'y')}};
    CHECK(tags_at_start(configured, live) == configured);
}

// ---- a whole node ----

namespace {

// A node whose changes are kept as a disk would keep them.
struct Life {
    explicit Life(NodeConfig config) : node(std::move(config)) { keep(node.start(at)); }

    void keep(Effects effects) {
        wants = effects.snapshot_dirty;
        can_wait = effects.snapshot_can_wait;
        for (const swim::Datagram& one : effects.wire.datagrams) {
            packets.emplace_back(one.to, effects.wire.view(one));
        }
        for (swim::StreamOpen& one : effects.wire.opens) {
            opens.push_back(std::move(one));
        }
        for (MemberEvent& one : effects.events) {
            events.push_back(std::move(one));
        }
        for (Notice& one : effects.notices) {
            notices.push_back(std::move(one));
        }
        node.recycle(std::move(effects));
        node.check();
    }
    template <class M>
    void hear(const M& message, unsigned from) {
        Bytes packet;
        encode(message, packet);
        keep(node.receive(at, endpoint(from), packet));
    }
    void hear_alive(const Bytes& name, unsigned i, std::uint32_t incarnation = 1) {
        hear(swim::Alive{incarnation, name, endpoint(i).ip(), 7946, no_tags, vsn}, i);
    }
    // n2 declares a member dead, and the member does not refute that.
    void fail(const Bytes& name, std::uint32_t incarnation) {
        hear(swim::Ack{0, {}}, 2);  // this node is not isolated
        hear(swim::Dead{incarnation, name, "n2"}, 2);
        pass(1s);
    }
    // The pings by name that were sent since it was asked last: to whom, and their number.
    std::vector<std::pair<Bytes, std::uint32_t>> pings() {
        std::vector<std::pair<Bytes, std::uint32_t>> out;
        for (const auto& [to, packet] : packets) {
            swim::PacketReader reader;
            reader.decode(packet);
            for (const swim::Message& message : reader.messages()) {
                if (const auto* ping = std::get_if<swim::Ping>(&message)) {
                    out.emplace_back(ping->node, ping->sequence);
                }
            }
        }
        packets.clear();
        return out;
    }
    void pass(Duration time) {
        const TimePoint end = at + time;
        while (node.next_deadline() <= end) {
            at = std::max(at, node.next_deadline());
            keep(node.tick(at));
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
    bool wants = false;
    bool can_wait = false;
};

NodeConfig config(Snapshot memory = {}) {
    NodeConfig config;
    config.swim.name = "n1";
    config.swim.advertise = endpoint(1);
    config.tags = {{"role", "web"}};
    config.snapshot = std::move(memory);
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

TEST_CASE("a node wants to be remembered as soon as it lives, and after what matters") {
    Life life(config());
    CHECK(life.wants);
    SnapshotDelta first = life.node.take_snapshot(life.at, /*full=*/false);
    CHECK(first.state.name == "n1");
    CHECK(first.state.advertise == endpoint(1));
    CHECK(first.state.incarnation == 1);
    CHECK_FALSE(first.state.left);
    CHECK(first.state.members.empty());
    life.pass(5s);
    CHECK_FALSE(life.wants);

    life.hear_alive("n2", 2);
    CHECK(life.wants);
    const SnapshotDelta second = life.node.take_snapshot(life.at, false);
    REQUIRE(second.state.members.size() == 1);
    CHECK(second.state.members[0].name == "n2");
    CHECK(second.state.members[0].endpoint == endpoint(2));
    CHECK(second.state.members[0].status == Status::Alive);
    life.pass(10ms);
    CHECK_FALSE(life.wants);

    life.keep(life.node.receive(life.at, endpoint(2), user_event(100)));
    CHECK(life.wants);
    CHECK(life.node.take_snapshot(life.at, false).state.clocks.event == 100);
    auto set = life.node.set_tags(life.at, 1, {{"role", "web"}, {"live", "yes"}});
    REQUIRE(set);
    life.keep(*std::move(set));
    CHECK(life.wants);
    CHECK(life.node.take_snapshot(life.at, false).state.live_tags ==
          cluster::Tags{{"live", "yes"}});
    // What a reload brings is the configuration's.
    auto configured = life.node.configure_tags(life.at, 3, {{"role", "db"}});
    REQUIRE(configured);
    life.keep(*std::move(configured));
    CHECK(life.node.tags() == cluster::Tags{{"role", "db"}, {"live", "yes"}});
    CHECK(life.node.take_snapshot(life.at, false).state.live_tags ==
          cluster::Tags{{"live", "yes"}});
    life.hear(swim::Suspect{3, "n1", "n2"}, 2);
    CHECK(life.wants);
    CHECK(life.node.take_snapshot(life.at, false).state.incarnation == 4);
    life.keep(life.node.leave(life.at, 2));
    CHECK(life.wants);
    CHECK(life.node.take_snapshot(life.at, false).state.left);
}

TEST_CASE("a person is told not to force who is there, or whom nobody knows, to leave") {
    NodeConfig forgetful = config();
    forgetful.cluster.reconnect_timeout = 1h;
    forgetful.swim.probe_interval = {};  // no peer responds here
    Life life(forgetful);
    life.hear_alive("n2", 2);
    CHECK(life.node.force_leave_error("n3") == "no member is named n3 (see `muster members`)");
    life.hear_alive("n3", 3);
    CHECK(life.node.force_leave_error("n3") ==
          "n3 is alive: run `muster leave` there (if its host just crashed, wait until it is "
          "marked failed)");
    life.fail("n3", 1);
    CHECK(life.node.force_leave_error("n3").empty());
    life.hear_alive("n3", 3, 2);
    life.fail("n3", 2);
    life.hear_alive("n3", 3, 3);
    CHECK_THAT(life.node.force_leave_error("n3"),
               Catch::StartsWith("n3 is held out but responding: run `muster leave` there"));
    // It is reported failed, and counts as nothing else.
    life.hear(swim::Suspect{3, "n3", "n2"}, 2);
    CHECK(life.node.stats().failed == 1);
    CHECK(life.node.stats().suspect == 0);
    life.hear_alive("n3", 3, 4);
    // Reaped, and tried again.
    life.fail("n3", 4);
    life.pass(2h);
    REQUIRE_FALSE(life.node.member("n3"));
    CHECK(life.node.force_leave_error("n3").empty());
    life.keep(life.node.force_leave(life.at, 1, "n3", /*prune=*/true));
    CHECK_FALSE(life.node.force_leave_error("n3").empty());
}

TEST_CASE("where nothing is kept no names are gathered") {
    NodeConfig forgetful = config();
    forgetful.saves_snapshots = false;
    Life life(std::move(forgetful));
    life.hear_alive("n2", 2);
    CHECK_FALSE(life.wants);
    CHECK(life.node.take_snapshot(life.at, /*full=*/false).state.members.empty());
}

TEST_CASE("all members are given when all are asked for, and who is pruned is forgotten") {
    Life life(config());
    life.hear_alive("n2", 2);
    life.hear_alive("n3", 3);
    (void)life.node.take_snapshot(life.at, false);
    CHECK(life.node.take_snapshot(life.at, /*full=*/true).state.members.size() == 2);
    life.fail("n3", 1);
    life.keep(life.node.force_leave(life.at, 1, "n3", /*prune=*/true));
    const SnapshotDelta change = life.node.take_snapshot(life.at, false);
    CHECK(change.forgotten == std::vector<Bytes>{"n3"});
    CHECK(change.state.members.empty());
}

// The others report it no longer, and try it still.
TEST_CASE("who is reaped and then forced to leave is forgotten") {
    NodeConfig brief = config();
    brief.cluster.reconnect_timeout = 1min;
    Life life(std::move(brief));
    life.hear_alive("n2", 2);
    life.hear(swim::Dead{1, "n2", "n3"}, 3);
    life.pass(2min);
    REQUIRE_FALSE(life.node.member("n2"));
    (void)life.node.take_snapshot(life.at, false);
    life.keep(life.node.force_leave(life.at, 1, "n2", /*prune=*/true));
    CHECK(life.wants);
    CHECK(life.node.take_snapshot(life.at, false).forgotten == std::vector<Bytes>{"n2"});
}

TEST_CASE("who is tried no more after a month is forgotten") {
    NodeConfig brief = config();
    brief.cluster.reconnect_timeout = 1min;
    brief.cluster.forget_after = 1h;
    Life life(std::move(brief));
    life.hear_alive("n2", 2);
    life.hear(swim::Dead{1, "n2", "n3"}, 3);
    life.pass(30min);
    REQUIRE_FALSE(life.node.member("n2"));
    CHECK(life.node.take_snapshot(life.at, false).forgotten.empty());
    life.pass(31min);
    CHECK(life.wants);
    CHECK(life.node.take_snapshot(life.at, false).forgotten == std::vector<Bytes>{"n2"});
}

TEST_CASE("a later life begins above its last incarnation, with its clocks and live tags") {
    Snapshot memory = memory_of("n1", 1);
    memory.clocks = {40, 50, 60};
    memory.live_tags = {{"role", "db"}, {"live", "yes"}};
    memory.coordinate = cluster::Coordinate{{1, 2, 3, 4, 5, 6, 7, 8}, 0.5, -0.25, 0.125};
    Life life(config(memory));
    CHECK(life.node.coordinate("n1") == memory.coordinate);
    CHECK(life.node.take_snapshot(life.at, false).state.coordinate == memory.coordinate);
    CHECK(life.node.incarnation() == 8);
    CHECK(life.node.tags() == cluster::Tags{{"role", "web"}, {"live", "yes"}});
    const NodeStats stats = life.node.stats();
    CHECK(stats.member_time == 41);
    CHECK(stats.event_time == 51);
    CHECK(stats.query_time == 61);
}

TEST_CASE("a coordinate that is none is not taken over") {
    Snapshot memory = memory_of("n1", 1);
    memory.coordinate = cluster::Coordinate{};
    memory.coordinate->vec[3] = std::numeric_limits<double>::quiet_NaN();
    CHECK(Life(config(memory)).node.coordinate("n1") == cluster::Coordinate{});
}

TEST_CASE("after the highest incarnation a life begins anew") {
    Snapshot memory = memory_of("n1", 1);
    memory.incarnation = 4294967295U;
    CHECK(Life(config(memory)).node.incarnation() == 1);
}

TEST_CASE("an event of before is not passed on again, a later one is") {
    Snapshot memory = memory_of("n1", 1);
    memory.clocks = {0, 50, 0};
    Life life(config(memory));
    life.hear_alive("n2", 2);
    life.pass(5s);
    const auto news = [&](cluster::LamportTime ltime) {
        life.keep(life.node.receive(life.at, endpoint(2), user_event(ltime)));
        return life.node.stats().event_queue;
    };
    CHECK(news(50) == 0);
    CHECK(news(3) == 0);
    CHECK(news(51) == 1);
}

TEST_CASE("members of before are reported as they were, or as failed until they are heard") {
    Snapshot memory = memory_of("n1", 1);
    memory.members = {one("here", Status::Alive), one("gone", Status::Failed, now - 1h),
                      one("left", Status::Left, now - 2h)};
    Life life(config(memory));
    CHECK(life.node.member_count() == 4);
    CHECK(life.node.member("here")->status == Status::Failed);
    CHECK(life.node.member("gone")->status == Status::Failed);
    CHECK(life.node.member("gone")->since == now - 1h);
    CHECK(life.node.member("left")->status == Status::Left);
    CHECK(life.node.member("left")->since == now - 2h);
    REQUIRE(life.events.size() == 1);  // our own
    // Of these only who was there is looked for at once, by its name.
    const auto pings = life.pings();
    REQUIRE(pings.size() == 1);
    CHECK(pings[0].first == "here");
    CHECK(life.opens.empty());
    life.hear(swim::Ack{pings[0].second, {}}, 9);
    REQUIRE(life.opens.size() == 1);
    CHECK(life.opens[0].to == endpoint(9));
    life.hear_alive("here", 9, 6);
    CHECK(life.node.member("here")->status == Status::Alive);
    REQUIRE(life.events.size() == 2);
    CHECK(life.events[1].kind == MemberEvent::Kind::Join);
    // The one that failed is tried too, in its turn; the one that left is not.
    life.pass(1h);
    bool gone = false;
    for (const auto& [name, sequence] : life.pings()) {
        gone = gone || name == "gone";
        CHECK(name != "left");
    }
    CHECK(gone);
}

TEST_CASE("after a leave, and without seeds, a start looks for nobody") {
    Snapshot memory = memory_of("n1", 1);
    memory.left = true;
    memory.clocks = {5, 5, 5};
    memory.members = {one("here", Status::Alive)};
    Life life(config(memory));
    life.pass(1h);
    CHECK(life.pings().empty());
    CHECK(life.node.member_count() == 1);
    CHECK(life.node.stats().event_time == 6);
    CHECK(life.node.incarnation() == 8);
    // They are still remembered, for a start that is told otherwise.
    CHECK(life.node.take_snapshot(life.at, false).forgotten.empty());
}

TEST_CASE("who is back in a large cluster announces its new life after the last of its state") {
    Life other(config());
    swim::PushPullMessage request;
    request.join = true;
    const Effects replied =
        other.node.receive_stream(other.at, {1, /*inbound=*/true}, endpoint(1), request);
    swim::StreamDecoder decoder;
    REQUIRE(decoder.feed(replied.wire.replies.at(0).bytes) == swim::StreamDecoder::Progress::Done);
    swim::PushPullMessage state = std::get<swim::PushPullMessage>(decoder.message());
    std::vector<Bytes> names;
    names.reserve(1500);
    for (int i = 0; i < 1500; ++i) {
        names.push_back("m" + std::to_string(i));
    }
    state.nodes.clear();
    const Endpoint there = endpoint(9);
    for (const Bytes& name : names) {
        state.nodes.push_back({name, there.ip(), 7946, Life::no_tags, 1, /*state=*/0, Life::vsn});
    }
    Snapshot memory = memory_of("n1", 1);
    memory.members = {one("m0", Status::Alive)};
    Life life(config(memory));
    life.hear(swim::Ack{life.pings().at(0).second, {}}, 9);
    REQUIRE(life.opens.size() == 1);
    const auto has_announced = [&] {
        swim::PacketReader reader;
        for (const auto& [to, packet] : life.packets) {
            reader.decode(packet);
            for (const swim::Message& message : reader.messages()) {
                const auto* user = std::get_if<swim::User>(&message);
                if (user != nullptr && cluster::decode_join(user->payload)) {
                    return true;
                }
            }
        }
        return false;
    };
    REQUIRE_FALSE(has_announced());
    life.keep(life.node.receive_stream(life.at, life.opens.front().id, endpoint(9), state));
    life.pass(5s);
    CHECK(has_announced());
}

TEST_CASE("Node: a user event waits for the peer's clock when a large state is merged in parts") {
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
        state.nodes.push_back({name, there.ip(), 7946, Life::no_tags, 1, /*state=*/0, Life::vsn});
    }
    Snapshot memory = memory_of("n1", 1);
    memory.members = {one("m0", Status::Alive)};
    Life life(config(memory));
    Result<Effects> deferred = life.node.user_event(life.at, 1, "early", "", /*coalesce=*/false);
    REQUIRE(deferred);
    life.keep(*std::move(deferred));
    life.hear(swim::Ack{life.pings().at(0).second, {}}, 9);
    REQUIRE(life.opens.size() == 1);
    life.keep(life.node.receive_stream(life.at, life.opens.front().id, there, state));
    life.pass(100ms);
    CHECK(life.node.stats().event_time == 9001);
}

TEST_CASE("a machine that was stopped with its clock tells nobody of those who may have left") {
    Life life(config());
    life.hear_alive("n2", 2);
    const auto tells_of = [&](const char* name) {
        swim::PushPullMessage request;
        request.join = true;
        const Effects replied =
            life.node.receive_stream(life.at, {1, /*inbound=*/true}, endpoint(3), request);
        swim::StreamDecoder decoder;
        REQUIRE(decoder.feed(replied.wire.replies.at(0).bytes) ==
                swim::StreamDecoder::Progress::Done);
        const auto& nodes = std::get<swim::PushPullMessage>(decoder.message()).nodes;
        return std::any_of(nodes.begin(), nodes.end(),
                           [&](const swim::NodeState& node) { return node.name == name; });
    };
    life.node.set_wall(life.at, 500'000h);
    CHECK(tells_of("n2"));
    life.node.set_wall(life.at, 500'000h + 20s);
    CHECK(tells_of("n2"));
    life.node.set_wall(life.at, 500'001h);
    CHECK_FALSE(tells_of("n2"));
    // Where all clocks were wrong, the others know better: they are asked soon.
    life.opens.clear();
    life.pass(3s);
    const auto exchanges = [&] {
        return std::count_if(life.opens.begin(), life.opens.end(), [](const auto& open) {
            swim::StreamDecoder decoder;
            return decoder.feed(open.bytes) == swim::StreamDecoder::Progress::Done &&
                   std::holds_alternative<swim::PushPullMessage>(decoder.message());
        });
    };
    CHECK(exchanges() == 1);
}

TEST_CASE("what a leave left behind is remembered by a write of everything, too") {
    Snapshot memory = memory_of("n1", 1);
    memory.left = true;
    memory.members = {one("n2", Status::Alive)};
    Life life(config(memory));
    const SnapshotDelta whole = life.node.take_snapshot(life.at, /*full=*/true);
    CHECK(whole.state.left);
    CHECK(names(whole.state.members) == std::vector<Bytes>{"n2"});
}

TEST_CASE("a leave of before is not told to others as if it were news") {
    Snapshot memory = memory_of("n1", 1);
    memory.members = {one("left", Status::Left)};
    Life life(config(memory));
    swim::PushPullMessage request;
    request.join = true;
    Effects effects =
        life.node.receive_stream(life.at, {1, /*inbound=*/true}, endpoint(2), request);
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
    life.keep(std::move(effects));
}

TEST_CASE("Node: only other members' tags and user events can wait for the snapshot") {
    Life life(config());
    const auto receive_event = [&](cluster::LamportTime ltime, bool coalesce) {
        const Result<Bytes> event =
            cluster::encode_user_event({coalesce, ltime, "deploy", std::nullopt}, 512);
        const Bytes packet = static_cast<char>(swim::MessageType::User) + *event;
        life.keep(life.node.receive(life.at, endpoint(2), packet));
    };
    const auto receive_tag = [&](std::uint32_t incarnation) {
        const Bytes tags = *cluster::encode_tags({{"version", std::to_string(incarnation)}});
        life.hear(swim::Alive{incarnation, "n2", endpoint(2).ip(), 7946, tags, Life::vsn}, 2);
    };
    life.hear_alive("n2", 2);
    (void)life.node.take_snapshot(life.at, false);
    receive_event(1, false);
    CHECK((life.wants && life.can_wait));
    receive_tag(2);
    CHECK((life.wants && life.can_wait));

    SECTION("a member joins, and later tags do not postpone that") {
        life.hear_alive("n3", 3);
        receive_tag(3);
        CHECK((life.wants && !life.can_wait));
    }
    SECTION("a client sends an event") {
        life.keep(*life.node.user_event(life.at, 1, "own", "", false));
        CHECK((life.wants && !life.can_wait));
    }
    SECTION("a coalesced event is delivered") {
        receive_event(2, true);
        life.at += 1s;
        life.keep(life.node.tick(life.at));
        CHECK((life.wants && !life.can_wait));
    }
    SECTION("many events arrive") {
        for (cluster::LamportTime ltime = 2; ltime < 300; ++ltime) {
            receive_event(ltime, false);
        }
        CHECK((life.wants && !life.can_wait));
    }
    SECTION("many tags change") {
        for (std::uint32_t incarnation = 3; incarnation < 300; ++incarnation) {
            receive_tag(incarnation);
        }
        CHECK((life.wants && !life.can_wait));
    }
}
