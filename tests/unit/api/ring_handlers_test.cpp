// The ring and drain commands, in both encodings (docs/api.md).
#include <algorithm>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/core/ring/status.h"
#include "agent/frontends/api/handlers/broadcast_query.h"
#include "agent/frontends/api/protocol/errors.h"
#include "agent/frontends/api/protocol/ring.h"
#include "tests/unit/api/test_session.h"

using namespace muster;
using namespace muster::api;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;

namespace {

// A backend whose rings have the members n1, n2 and n3.
struct World {
    explicit World(std::vector<ring::RingConfig> config = {}) {
        backend.ring_views = ring::Rings(std::move(config), TimePoint{});
        put("n1", {{"zone", "a"}});
        put("n2", {{"zone", "b"}});
        put("n3", {{"zone", "a"}, {"weight", "-1"}});
        use();
    }
    void put(BytesView name, const cluster::Tags& tags) {
        backend.ring_views.update_member(TimePoint(1s), name, ring::Eligibility::Eligible, tags,
                                         false);
    }
    void use() {
        std::vector<ring::Change> ring_changes;
        backend.ring_views.tick(TimePoint(1s), ring_changes);
    }
    std::string fingerprint() const {
        return ring::fingerprint_text(backend.ring_views.all().front().in_use()->fingerprint());
    }
    // Sends the request as an extended client and returns the decoded reply.
    template <class Request, class Reply>
    Reply ask(const Command<Request, Reply>& command, const Request& request) {
        TestSession conn(backend);
        conn.send(handshake(/*extended=*/true));
        const auto output = objects_in(conn.send(api::request(command.name, 2, request)));
        REQUIRE(output.size() == 2);
        INFO(*output[0].find("Error")->text());
        CHECK(output[0].find("Error")->text()->empty());
        const Result<Reply> reply = command.decode_reply(output[1]);
        INFO((reply ? "" : reply.error().text));
        REQUIRE(reply);
        return *reply;
    }

    FakeBackend backend;
};

std::vector<Bytes> owners_of(const World& world, BytesView key, std::size_t wanted, bool zones) {
    const auto ring = ring::Ring::build(world.backend.ring_views.all().front().in_use());
    std::vector<std::uint32_t> ranks;
    (*ring)->owners(key, {wanted, zones}, ranks);
    std::vector<Bytes> names;
    names.reserve(ranks.size());
    for (const std::uint32_t rank : ranks)
        names.push_back((*ring)->set().members()[rank].name);
    return names;
}

}  // namespace

TEST_CASE("ring-owners: returns the fingerprint and each key's owners in request order") {
    World world;
    const Bytes odd("\xff\0k", 3);
    const auto reply =
        world.ask(commands::ring_owners, RingOwnersRequest{.keys = {"a", odd, "b"}, .owners = 3});
    CHECK(reply.ring == "default");
    CHECK(reply.fingerprint == world.fingerprint());
    REQUIRE(reply.owners.size() == 3);
    CHECK(reply.owners[0] == owners_of(world, "a", 3, false));
    CHECK(reply.owners[1] == owners_of(world, odd, 3, false));
    CHECK(reply.owners[2] == owners_of(world, "b", 3, false));
    const auto zoned =
        world.ask(commands::ring_owners,
                  RingOwnersRequest{.keys = {"a"}, .owners = 2, .distinct_zones = true});
    CHECK(zoned.owners.at(0) == owners_of(world, "a", 2, true));
}

TEST_CASE("ring-owners: only a request with few keys is a quick job") {
    World world;
    TestSession conn(world.backend);
    conn.send(handshake(true));
    conn.send(request("ring-owners", 2, RingOwnersRequest{.keys = {"a"}}));
    conn.send(request("ring-owners", 3,
                      RingOwnersRequest{.keys = std::vector<Bytes>(5000, "a"), .owners = 3}));
    CHECK(world.backend.calls ==
          std::vector<std::string>{"ask-ring default quick", "ask-ring default"});
}

TEST_CASE("ring: a pending job blocks the next request") {
    World world;
    world.backend.replies_at_once = false;
    TestSession conn(world.backend);
    CHECK(conn.send("{\"Command\":\"ring\",\"Seq\":1}\n{\"Command\":\"drain-status\",\"Seq\":2}\n")
              .empty());
    world.backend.complete_one();
    CHECK_THAT(conn.link.sent, Contains("\"Seq\":1") && Contains("\"Seq\":2"));
}

TEST_CASE("ring-owners: JSON accepts binary keys in base64") {
    World world;
    TestSession conn(world.backend);
    const std::string output =
        conn.send("{\"Command\":\"ring-owners\",\"KeysBase64\":[\"/wBr\"],\"N\":1}\n");
    const Bytes owner = owners_of(world, Bytes("\xff\0k", 3), 1, false).at(0);
    CHECK(output == "{\"Seq\":0,\"Error\":\"\",\"Fingerprint\":\"" + world.fingerprint() +
                        "\",\"Owners\":[[\"" + owner + "\"]],\"Ring\":\"default\"}\n");
    CHECK_THAT(conn.send("{\"Command\":\"ring-owners\",\"KeysBase64\":[\"?\"]}\n"),
               Contains("'?' is not base64"));
}

TEST_CASE("ring: returns each member's weight, zone and share") {
    World world;
    world.backend.add("n1", "10.0.0.1:7946");
    const auto shown = world.ask(commands::ring, RingRequest{});
    CHECK(shown.fingerprint == world.fingerprint());
    CHECK(shown.algorithm == "vnodes");
    CHECK(shown.vnodes == 448);
    CHECK(shown.replicas == 1);
    CHECK_FALSE(shown.pending);
    CHECK_FALSE(shown.moving);
    CHECK(shown.joining.empty());
    CHECK(shown.leaving.empty());
    REQUIRE(shown.members.size() == 3);
    CHECK(shown.members[1].name == "n2");
    CHECK(shown.members[1].zone == "b");
    CHECK(shown.members[2].bad_weight);
    CHECK(shown.members[2].weight == 1);
    double sum = 0;
    for (const RingReply::Member& member : shown.members)
        sum += member.share;
    CHECK(sum == Approx(1));
}

TEST_CASE("ring: reports a pending change") {
    World world;
    world.backend.ring_views.update_member(TimePoint(99s), "n4", ring::Eligibility::Eligible, {},
                                           false);
    const auto shown = world.ask(commands::ring, RingRequest{});
    REQUIRE(shown.pending);
    CHECK(*shown.pending != shown.fingerprint);
    CHECK(shown.pending_in == 2s);  // it settles 3 s after the update, and now is 100 s
    CHECK(shown.members.size() == 3);
}

TEST_CASE("ring: reports joining and leaving members and the share that will move") {
    World world;
    ring::Rings& rings = world.backend.ring_views;
    rings.update_member(TimePoint(99s), "n4", ring::Eligibility::Eligible, {}, false);
    rings.update_member(TimePoint(99s), "n2", ring::Eligibility::Unavailable, {}, false);
    rings.update_member(TimePoint(99s), "n5", ring::Eligibility::Eligible, {}, /*drained=*/true);
    const auto shown = world.ask(commands::ring, RingRequest{});
    CHECK(shown.joining == std::vector<Bytes>{"n4"});
    CHECK(shown.leaving == std::vector<Bytes>{"n2"});
    REQUIRE(shown.moving);
    // All of n2's share moves, plus what n4 takes from the others.
    CHECK(*shown.moving >= shown.members[1].share);
    CHECK(*shown.moving < 2.0 / 3);
}

TEST_CASE("ring-diff: returns the shares that would move between members") {
    World world;
    const auto gone = world.ask(commands::ring_diff, RingDiffRequest{.without = "n2"});
    CHECK(gone.fingerprint == world.fingerprint());
    CHECK(gone.fingerprint_after != gone.fingerprint);
    CHECK(gone.exact);
    double sum = 0;
    for (const RingDiffReply::Move& move : gone.moves) {
        CHECK(move.from == Bytes("n2"));
        sum += move.share;
    }
    CHECK(sum == Approx(gone.moved));
    CHECK(gone.moved == Approx(1.0 / 3).margin(0.08));
    const auto heavier = world.ask(commands::ring_diff, RingDiffRequest{.with = "n1", .weight = 0});
    for (const RingDiffReply::Move& move : heavier.moves)
        CHECK(move.from == Bytes("n1"));
    const auto last = [&] {
        World alone;
        alone.backend.ring_views = ring::Rings({}, TimePoint{});
        alone.put("x", {});
        alone.use();
        return alone.ask(commands::ring_diff, RingDiffRequest{.without = "x"});
    }();
    REQUIRE(last.moves.size() == 1);
    CHECK_FALSE(last.moves[0].to);
    CHECK(last.moved == Approx(1));
}

TEST_CASE("ring-diff: compares with a past ring built from the member history") {
    ring::RingConfig web;
    web.name = "web";
    web.filter = {{"role", "web"}};
    World world({ring::RingConfig{}, web});
    world.put("w1", {{"role", "web"}});
    world.put("w2", {{"role", "web"}});
    std::vector<ring::Change> ring_changes;
    world.backend.ring_views.tick(TimePoint(60s), ring_changes);
    history::PastSnapshot past;
    const auto was = [&](BytesView name, history::MemberState standing, const cluster::Tags& tags) {
        history::MemberEntry entry;
        entry.state = standing;
        entry.tags = *cluster::encode_tags(tags);
        past.members.emplace(name, entry);
    };
    was("w1", history::MemberState::Alive, {{"role", "web"}});
    was("old", history::MemberState::Suspect, {{"role", "web"}});
    was("drained", history::MemberState::Alive, {{"role", "web"}, {"muster", "1d"}});
    was("failed", history::MemberState::Failed, {{"role", "web"}});
    was("left", history::MemberState::Left, {{"role", "web"}});
    was("db", history::MemberState::Alive, {{"role", "db"}});
    world.backend.past_members = past;
    const auto moved = world.ask(commands::ring_diff, RingDiffRequest{.ring = "web", .seq = 9});
    CHECK(moved.ring == "web");
    const ring::MemberSet then(
        {}, {{"w1", 1, {}, false}, {"old", 1, {}, false}, {"drained", 0, {}, false}});
    CHECK(moved.fingerprint == ring::fingerprint_text(then.fingerprint()));
    CHECK(moved.fingerprint_after ==
          ring::fingerprint_text(world.backend.ring_views.find("web")->in_use()->fingerprint()));
    for (const RingDiffReply::Move& move : moved.moves)
        CHECK((move.from == Bytes("old") || move.to == Bytes("w2")));
    CHECK(moved.moved > 0.4);
    CHECK(world.backend.calls == std::vector<std::string>{"members-at 9", "ask-ring web"});
    const auto shown = world.ask(commands::ring, RingRequest{.ring = "web", .seq = 9});
    CHECK(shown.fingerprint == moved.fingerprint);
    CHECK(shown.members.size() == 3);
    CHECK_FALSE(shown.since_ns);
    CHECK_FALSE(shown.pending);
    CHECK(shown.approximate);

    // "old" has failed, but the ring has not changed yet.
    history::PastSnapshot settling = past;
    settling.ring = {then.fingerprint(), past.members};
    settling.members["old"].state = history::MemberState::Failed;
    world.backend.past_members = settling;
    const auto in_use = world.ask(commands::ring, RingRequest{.ring = "web", .seq = 9});
    CHECK(in_use.fingerprint == moved.fingerprint);
    CHECK_FALSE(in_use.approximate);
    settling.ring->fingerprint = 1;
    world.backend.past_members = settling;
    CHECK(world.ask(commands::ring, RingRequest{.ring = "web", .seq = 9}).approximate);
    world.backend.past_members = past;
    TestSession conn(world.backend);
    CHECK_THAT(conn.send("{\"Command\":\"ring-diff\",\"Ring\":\"web\",\"Time\":7}\n"),
               Contains("\"Fingerprint\":\"" + std::string(moved.fingerprint) + "\""));
    world.backend.past_members = history::PastSnapshot{
        .seq = 0, .members = {}, .unavailable_reason = "change 9 is before what is kept"};
    CHECK(conn.send("{\"Command\":\"ring-diff\",\"At\":9}\n") ==
          "{\"Seq\":0,\"Error\":\"change 9 is before what is kept\"}\n");
}

TEST_CASE("ring-export: the pages add up to the whole ring") {
    World world;
    RingExportReply whole;
    while (whole.positions.empty() || whole.positions.size() < whole.count) {
        const auto part = world.ask(
            commands::ring_export, RingExportRequest{.from = whole.positions.size(), .count = 500});
        CHECK(part.from == whole.positions.size());
        CHECK(part.members.size() == (part.from == 0 ? 3U : 0U));
        whole.count = part.count;
        whole.positions.append_range(part.positions);
        whole.owners.append_range(part.owners);
    }
    CHECK(whole.count == 3 * 448);
    CHECK(whole.positions.size() == whole.count);
    CHECK(std::ranges::is_sorted(whole.positions));
}

TEST_CASE("ring-export: a members-only request does not build the ring") {
    World world;
    const auto told = world.ask(commands::ring_export, RingExportRequest{.members_only = true});
    CHECK(world.backend.calls.empty());
    CHECK(told.members.size() == 3);
    CHECK(told.positions.empty());
    CHECK((told.count == 3 * 448 && told.vnodes == 448 && told.replicas == 1));
    CHECK(told.self == world.backend.self());
}

TEST_CASE("ring-status: waits only for live members with the muster tag") {
    World world;
    world.backend.add("n1", "10.0.0.1:7946", {{"muster", "1"}});
    world.backend.add("n2", "10.0.0.2:7946", {{"muster", "1d"}});
    world.backend.add("serf", "10.0.0.3:7946", {{"role", "web"}});
    world.backend.add("gone", "10.0.0.4:7946", {{"muster", "1"}});
    world.backend.table.back().status = cluster::Status::Failed;
    TestSession conn(world.backend);
    CHECK(conn.send("{\"Command\":\"ring-status\"}\n").empty());
    REQUIRE(world.backend.queries.size() == 1);
    CHECK(world.backend.queries[0].wanted.name == "muster:ring");
    CHECK(world.backend.queries[0].wanted.payload == "default");
    const Bytes same = ring::encode_status(
        ring::make_status_response(TimePoint(100s), world.backend.ring_views, "", {}), 1000);
    world.backend.answer(0, cluster::QueryReply::Kind::Response, "n2", same);
    CHECK(conn.take_output().empty());
    SECTION("all members respond") {
        ring::StatusResponse other;
        other.rings["default"] = {.in_use = 17, .pending = 18, .pending_in = 5ms};
        other.held = {"n3"};
        world.backend.answer(0, cluster::QueryReply::Kind::Response, "n1",
                             ring::encode_status(other, 1000));
        CHECK(conn.take_output() ==
              "{\"Seq\":0,\"Error\":\"\",\"Agree\":[\"n2\"],\"Differ\":[{\"Error\":\"\","
              "\"Fingerprint\":\"0000000000000011\",\"Held\":[\"n3\"],\"HeldMore\":0,"
              "\"Name\":\"n1\",\"Pending\":\"0000000000000012\",\"PendingIn\":5000000}],"
              "\"Fingerprint\":\"" +
                  world.fingerprint() +
                  "\",\"Pending\":null,\"PendingIn\":null,\"Ring\":\"default\",\"Silent\":[]}\n");
        // Later query records are discarded.
        world.backend.answer(0, cluster::QueryReply::Kind::Done);
        CHECK(conn.take_output().empty());
    }
    SECTION("a silent member is queried again") {
        world.backend.answer(0, cluster::QueryReply::Kind::Done);
        CHECK(conn.take_output().empty());
        REQUIRE(world.backend.queries.size() == 2);
        CHECK(world.backend.queries[1].wanted.name == "muster:ring");
        CHECK(world.backend.queries[1].wanted.filter_nodes == std::vector<Bytes>{"n1"});
        SECTION("it responds to the retry") {
            world.backend.answer(1, cluster::QueryReply::Kind::Response, "n1", same);
            CHECK_THAT(conn.take_output(),
                       Contains("\"Agree\":[\"n1\",\"n2\"]") && Contains("\"Silent\":[]"));
        }
        SECTION("it stays silent") {
            world.backend.answer(1, cluster::QueryReply::Kind::Done);
            CHECK_THAT(conn.take_output(), Contains("\"Agree\":[\"n2\"],\"Differ\":[]") &&
                                               Contains("\"Silent\":[\"n1\"]"));
            CHECK(world.backend.queries.size() == 2);
        }
    }
    SECTION("the retry for a silent member cannot be sent") {
        world.backend.error = "the query is too large";
        world.backend.answer(0, cluster::QueryReply::Kind::Done);
        CHECK_THAT(conn.take_output(),
                   Contains("\"Agree\":[\"n2\"],\"Differ\":[]") && Contains("\"Silent\":[\"n1\"]"));
    }
    SECTION("the client has disconnected") {
        conn.session.reset();
        world.backend.answer(0, cluster::QueryReply::Kind::Done);
        CHECK(conn.take_output().empty());
        CHECK(world.backend.queries.size() == 1);
    }
}

TEST_CASE("drain: calls the backend and returns the new state") {
    World world;
    TestSession conn(world.backend);
    CHECK(conn.send("{\"Command\":\"drain\",\"On\":true}\n") ==
          "{\"Seq\":0,\"Error\":\"\",\"Draining\":true,\"Until\":null}\n");
    CHECK(conn.send("{\"Command\":\"drain\",\"On\":true,\"For\":60000000000}\n") ==
          "{\"Seq\":0,\"Error\":\"\",\"Draining\":true,\"Until\":160000000000}\n");
    CHECK(conn.send("{\"Command\":\"drain-status\"}\n") ==
          "{\"Seq\":0,\"Error\":\"\",\"Draining\":true,\"Until\":160000000000}\n");
    world.backend.error = "cannot write";
    CHECK(conn.send("{\"Command\":\"drain\",\"On\":false}\n") ==
          "{\"Seq\":0,\"Error\":\"cannot write\",\"Draining\":false,\"Until\":null}\n");
    CHECK(world.backend.calls == std::vector<std::string>{"drain on", "drain on", "drain off"});
    Access reader = TestSession::full_access();
    reader.may_change = false;
    reader.denial = "only root";
    TestSession other(world.backend, reader);
    CHECK(other.send("{\"Command\":\"drain\",\"On\":true}\n") ==
          "{\"Seq\":0,\"Error\":\"permission denied: only root\"}\n");
    CHECK_THAT(other.send("{\"Command\":\"ring\"}\n"), Contains("\"Error\":\"\""));
}

TEST_CASE("ring handlers: an invalid request is rejected with the reason") {
    ring::RingConfig first;
    first.name = "a";
    ring::RingConfig second;
    second.name = "b";
    World world({first, second});
    TestSession conn(world.backend);
    const auto [line, words] = GENERATE(table<const char*, const char*>({
        {"{\"Command\":\"ring\",\"Ring\":\"c\"}",
         "there is no ring 'c' in this agent's configuration (rings: a, b, default)"},
        {"{\"Command\":\"ring-owners\",\"Keys\":7}", "Keys"},
        {"{\"Command\":\"ring-owners\",\"Keys\":[7]}", "Keys"},
        {"{\"Command\":\"ring-owners\",\"Keys\":[],\"N\":-1}", "N"},
        {"{\"Command\":\"ring-owners\",\"Keys\":[],\"N\":65536}", "at most 65535 owners"},
        {"{\"Command\":\"ring-diff\"}", "exactly one of the fields Without, With"},
        {"{\"Command\":\"ring-diff\",\"With\":\"x\",\"Without\":\"y\"}",
         "exactly one of the fields"},
        {"{\"Command\":\"ring-diff\",\"With\":\"x\",\"At\":1}", "exactly one of the fields"},
        {"{\"Command\":\"ring-diff\",\"Time\":1,\"At\":1}", "exactly one of the fields"},
        {"{\"Command\":\"ring-diff\",\"At\":-1}", "At"},
        {"{\"Command\":\"ring-diff\",\"With\":\"x\",\"Weight\":101}", "expected 0 to 100, got 101"},
        {"{\"Command\":\"ring-diff\",\"Without\":\"x\"}", "the ring has no member x"},
        {"{\"Command\":\"ring-status\",\"Timeout\":-1}", "timeout"},
        {"{\"Command\":\"drain\"}", "field On is missing"},
        {"{\"Command\":\"drain\",\"On\":true,\"For\":-1}", "expected 0 to 365 days"},
    }));
    CAPTURE(line);
    CHECK_THAT(conn.send(std::string(line) + "\n"), Contains(words));
    CHECK_FALSE(conn.link.finished);
    // A request without a name selects the default ring, although it is not configured.
    CHECK_THAT(conn.send("{\"Command\":\"ring\"}\n"), Contains("\"Ring\":\"default\""));
}

TEST_CASE("ring: a ring with too many points is an error") {
    ring::RingConfig config;
    config.placement.vnodes = ring::max_vnodes;
    World world({config});
    for (int i = 0; i < 600; ++i)
        world.put("m" + std::to_string(i), {});
    std::vector<ring::Change> ring_changes;
    world.backend.ring_views.tick(TimePoint(1h), ring_changes);
    TestSession conn(world.backend);
    CHECK_THAT(conn.send("{\"Command\":\"ring\"}\n"), Contains("points, more than"));
}

TEST_CASE("ring-owners: a request whose reply would be too large is rejected early") {
    World world;
    for (int i = 0; i < 100; ++i)
        world.put("m" + std::to_string(i), {});
    std::vector<ring::Change> ring_changes;
    world.backend.ring_views.tick(TimePoint(1h), ring_changes);
    TestSession conn(world.backend);
    conn.send(handshake(true));
    const auto ask = [&](std::size_t keys) {
        return conn.send(request(
            "ring-owners", 2,
            RingOwnersRequest{.keys = std::vector<Bytes>(keys, "a"), .owners = max_owners}));
    };
    CHECK_THAT(ask(1'273), Contains("103 owners of 1273 keys do not fit into one reply"));
    CHECK(world.backend.calls.empty());
    ask(1'272);
    CHECK(world.backend.calls == std::vector<std::string>{"ask-ring default"});
}

TEST_CASE("BroadcastQueries: reserves slots for clients with write access") {
    World world;
    world.backend.add("n1", "10.0.0.1:7946", {{"muster", "1"}});
    TestSession conn(world.backend);
    Access reader = TestSession::full_access();
    reader.may_change = false;
    const std::string ask = "{\"Command\":\"ring-status\"}\n";
    const auto too_many = Contains("too many ring-status and trace requests are running");
    // A query keeps its slot after its client has gone.
    for (int i = 0; i < BroadcastQueries::max_running_for_readers; ++i)
        REQUIRE(TestSession(conn, reader).send(ask).empty());
    CHECK_THAT(TestSession(conn, reader).send(ask), too_many);
    for (int i = BroadcastQueries::max_running_for_readers; i < BroadcastQueries::max_running; ++i)
        REQUIRE(TestSession(conn, TestSession::full_access()).send(ask).empty());
    CHECK(world.backend.queries.size() == std::size_t{BroadcastQueries::max_running});
    CHECK_THAT(conn.send(ask), too_many);
    world.backend.queries.pop_back();
    CHECK(conn.send(ask).empty());
    CHECK_THAT(TestSession(world.backend).send("{\"Command\":\"trace\",\"Timeout\":60000000001}\n"),
               Contains("from 0 to 1m"));
}

TEST_CASE("stream: ring changes are computed and sent only if the filter names them") {
    World world;
    TestSession all(world.backend), asks(world.backend), serf(world.backend);
    all.send("{\"Command\":\"stream\",\"Type\":\"*\"}\n");
    CHECK_FALSE(all.session->wants_ring_changes());
    asks.send("{\"Command\":\"stream\",\"Seq\":3,\"Type\":\"member-join,ring-changed\"}\n");
    CHECK(asks.session->wants_ring_changes());
    serf.send(handshake());
    const auto refused =
        objects_in(serf.send(request("stream", 2, StreamRequest{.type = "ring-changed"})));
    CHECK(*refused.at(0).find("Error")->text() == errors::invalid_filter);
    all.take_output();
    asks.take_output();
    events::RingChange change;
    change.ring = "default";
    change.before = 1;
    change.after = 2;
    change.members = 3;
    change.moved = 0.25;
    all.publish(change, {.wall_ns = 77});
    asks.publish(change, {.wall_ns = 77});
    CHECK(all.take_output().empty());
    CHECK(asks.take_output() ==
          "{\"Seq\":3,\"Error\":\"\",\"After\":\"0000000000000002\",\"Before\":"
          "\"0000000000000001\",\"Event\":\"ring-changed\",\"Members\":3,\"Moved\":0.25,"
          "\"Ring\":\"default\",\"Time\":77}\n");
}
