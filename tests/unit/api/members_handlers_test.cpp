// Membership changes, tags and coordinates, in both encodings (docs/api.md).
#include <catch2/catch.hpp>
#include <limits>

#include "agent/frontends/api/protocol/members.h"
#include "tests/unit/api/test_session.h"

using namespace muster;
using namespace muster::api;
using Catch::Matchers::Contains;

TEST_CASE("force-leave: only Serf's clients may name a live member, unless it is held out") {
    FakeBackend backend;
    backend.force_leave_check = Error{"x is alive"};
    TestSession conn(backend);
    CHECK(conn.send(R"({"Command":"force-leave","Node":"x"})"
                    "\n") == R"({"Seq":0,"Error":"x is alive"})"
                             "\n");
    CHECK(backend.calls.empty());
    TestSession serf(backend);
    serf.send(handshake());
    const auto answer =
        objects_in(serf.send(request("force-leave", 2, ForceLeaveRequest{.node = "x"})));
    CHECK(answer.at(0).find("Error")->text()->empty());
    CHECK(backend.calls == std::vector<std::string>{"force-leave x"});
    // Only muster lists a held-out member as failed. A prune would make Serf agents erase it.
    backend.held_out = "x";
    const auto refused = objects_in(
        serf.send(request("force-leave", 3, ForceLeaveRequest{.node = "x", .prune = true})));
    CHECK(*refused.at(0).find("Error")->text() == "x is alive");
    CHECK(backend.calls.size() == 1);
}

TEST_CASE("tags: deletions are applied before additions") {
    FakeBackend backend;
    backend.own_tags = {{"a", "1"}, {"b", "2"}, {"c", "3"}};
    TestSession conn(backend);
    conn.send(handshake());
    conn.send(
        request("tags", 2, TagsRequest{.set = {{"b", "20"}, {"d", "4"}}, .remove = {"a", "b"}}));
    CHECK(backend.own_tags == cluster::Tags{{"b", "20"}, {"c", "3"}, {"d", "4"}});
}

TEST_CASE("get-coordinate: returns a member's coordinate if it is known") {
    FakeBackend backend;
    cluster::Coordinate there;
    there.vec[0] = 0.25;
    backend.member_coordinates["n1"] = there;
    TestSession conn(backend);
    CHECK(conn.send("{\"Command\":\"get-coordinate\",\"Node\":\"n1\"}\n") ==
          "{\"Seq\":0,\"Error\":\"\",\"Coord\":{\"Adjustment\":0,\"Error\":1.5,\"Height\":1e-05,"
          "\"Vec\":[0.25,0,0,0,0,0,0,0]},\"Ok\":true}\n");
    CHECK(conn.send("{\"Command\":\"get-coordinate\",\"Node\":\"n9\"}\n") ==
          "{\"Seq\":0,\"Error\":\"\",\"Coord\":{\"Adjustment\":0,\"Error\":0,\"Height\":0,"
          "\"Vec\":null},\"Ok\":false}\n");
}

TEST_CASE("coordinates: returns all coordinates and the agent's name") {
    FakeBackend backend;
    backend.member_coordinates["n\xff"].vec[0] = 0.25;
    TestSession conn(backend);
    CHECK(conn.send("{\"Command\":\"coordinates\"}\n") ==
          "{\"Seq\":0,\"Error\":\"\",\"Coordinates\":[{\"Adjustment\":0,\"Error\":1.5,"
          "\"Height\":1e-05,\"Name\":\"n\xef\xbf\xbd\",\"NameBase64\":\"bv8=\","
          "\"Vec\":[0.25,0,0,0,0,0,0,0]}],\"Node\":\"node-a\"}\n");
}

TEST_CASE("coordinates: the JSON has each member's round-trip time from the agent") {
    cluster::Coordinate here;
    cluster::Coordinate there;
    there.vec[0] = 0.25;
    const auto self = GENERATE(as<Bytes>(), "n1", "n9");
    const std::string bytes = encode(CoordinatesReply{self, {{"n1", here}, {"n2", there}}});
    const Result<Value> value = parse_msgpack(bytes, {});
    REQUIRE(value);
    const Result<CoordinatesReply> read = commands::coordinates.decode_reply(*value);
    REQUIRE(read);
    const bool known = self == "n1";
    CHECK(to_json(*read) ==
          "{\"node\":\"" + self +
              "\",\"members\":[{\"name\":\"n1\",\"vec\":[0,0,0,0,0,0,0,0],\"height\":1e-05,"
              "\"adjustment\":0,\"error\":1.5,\"place_ms\":[-125,0],\"rtt_ms\":" +
              (known ? "0" : "null") +
              "},{\"name\":\"n2\",\"vec\":[0.25,0,0,0,0,0,0,0],\"height\":1e-05,"
              "\"adjustment\":0,\"error\":1.5,\"place_ms\":[125,0],\"rtt_ms\":" +
              (known ? "250.02" : "null") + "}]}\n");
}

TEST_CASE("coordinates: decoding rejects a malformed vector") {
    const auto [vec, expected] = GENERATE(table<std::vector<double>, std::string>({
        {{1, 2}, "coordinates reply: Coordinates: field Vec: expected 8 numbers, found 2"},
        {{0, 0, 0, 0, 0, 0, 0, std::numeric_limits<double>::infinity()},
         "coordinates reply: expected finite numbers"},
    }));
    std::string bytes;
    format::MsgpackEncoder encoder(bytes, /*extended=*/true);
    encoder.begin_map(2);
    encoder.key("Coordinates");
    encoder.begin_list(1);
    encoder.begin_map(5);
    encoder.float64_field("Adjustment", 0);
    encoder.float64_field("Error", 1);
    encoder.float64_field("Height", 1);
    encoder.text_field("Name", "n2");
    encoder.key("Vec");
    encoder.begin_list(vec.size());
    for (const double part : vec)
        encoder.float64(part);
    encoder.text_field("Node", "n1");
    const Result<CoordinatesReply> read =
        commands::coordinates.decode_reply(*parse_msgpack(bytes, {}));
    REQUIRE_FALSE(read);
    CHECK(read.error().text == expected);
}

TEST_CASE("get-coordinate: the error for a malformed request is followed by a body") {
    FakeBackend backend;
    TestSession conn(backend);
    conn.send(handshake(/*extended=*/true));
    const std::string node_is_a_number = "\x81\xa4Node\x07";
    const auto objects = objects_in(conn.send(request("get-coordinate", 2) + node_is_a_number +
                                              request("stop", 3, StopRequest{})));
    REQUIRE(objects.size() == 3);
    CHECK_THAT(*objects[0].find("Error")->text(), Contains("Node"));
    const Result<CoordinateReply> body = commands::get_coordinate.decode_reply(objects[1]);
    REQUIRE(body);
    CHECK_FALSE(body->ok);
    CHECK(objects[2].find("Seq")->uint() == 3U);
    CHECK_FALSE(conn.link.finished);
}

TEST_CASE("stats: with serf_stats, only extended clients get more than Serf's sections") {
    const bool serf_stats = GENERATE(false, true);
    const bool extended = GENERATE(false, true);
    FakeBackend backend;
    backend.sections = {{"agent", {}},   {"event_handlers", {}}, {"loop", {}},
                        {"runtime", {}}, {"serf", {}},           {"tags", {}}};
    ServerConfig config;
    config.serf_stats = serf_stats;
    TestSession conn(backend, TestSession::full_access(), config);
    conn.send(handshake(extended));
    const Value body = objects_in(conn.send(request("stats", 2))).at(1);
    for (const char* const section : {"agent", "event_handlers", "runtime", "serf", "tags"})
        CHECK(body.find(section) != nullptr);
    CHECK((body.find("loop") != nullptr) == (extended || !serf_stats));
}
