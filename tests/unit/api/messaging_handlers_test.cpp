// User events, queries and keys, in both encodings (docs/api.md).
#include <catch2/catch.hpp>

#include "agent/frontends/api/protocol/errors.h"
#include "agent/frontends/api/protocol/messaging.h"
#include "agent/frontends/api/server/rpc_session.h"
#include "tests/unit/api/fake_backend.h"
#include "tests/unit/api/test_session.h"

using namespace muster;
using namespace muster::api;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using Kind = cluster::QueryReply::Kind;

namespace {

constexpr std::size_t max_queries = 512;  // per connection

constexpr char query_line[] =
    R"({"Command":"query","Seq":4,"Name":"load","Payload":"15m","Timeout":2000000000,)"
    R"("FilterNodes":["n1"],"FilterTags":{"role":"we."},"RelayFactor":2,"RequestAck":true})"
    "\n";

cluster::IncomingQuery incoming_query(cluster::QueryHandle handle) {
    cluster::IncomingQuery query;
    query.handle = handle;
    query.ltime = 12;
    query.name = "load";
    query.payload = "15m";
    query.source = "n7";
    query.deadline = TimePoint(7s);
    return query;
}

QueryRequest named(const char* name) {
    return {.name = name};
}

void publish_user_event(TestSession& conn, const cluster::IncomingEvent& event) {
    conn.publish(event, {.wall_ns = 1234});
}

std::uint64_t refused(const TestSession& conn, const char* reason) {
    const auto found = conn.stats.refused.find(reason);
    return found != conn.stats.refused.end() ? found->second : 0;
}

}  // namespace

// ---- user events ----

TEST_CASE("event: sends the event and returns its Lamport time to extended clients") {
    FakeBackend backend;
    backend.ltime = 17;
    TestSession json(backend);
    CHECK(json.send("{\"Command\":\"event\",\"Name\":\"deploy\",\"Payload\":\"v1\"}\n") ==
          "{\"Seq\":0,\"Error\":\"\",\"LTime\":17}\n");
    CHECK(json.send("{\"Command\":\"event\",\"Name\":\"d\",\"PayloadBase64\":\"/w==\","
                    "\"Coalesce\":true}\n") == "{\"Seq\":0,\"Error\":\"\",\"LTime\":17}\n");
    CHECK(backend.calls == std::vector<std::string>{"event deploy v1", "event d \xff coalesce"});
    TestSession extended(backend);
    extended.send(handshake(/*extended=*/true));
    const auto answer = objects_in(extended.send(request("event", 2, EventRequest{.name = "e"})));
    REQUIRE(answer.size() == 2);
    CHECK(answer[1].find("LTime")->uint() == 17U);
}

TEST_CASE("event: an error reply also has a body") {
    FakeBackend backend;
    backend.error = "user event exceeds configured limit of 512 bytes before encoding";
    TestSession conn(backend);
    CHECK(conn.send("{\"Command\":\"event\",\"Name\":\"big\"}\n") ==
          "{\"Seq\":0,\"Error\":\"user event exceeds configured limit of 512 bytes before "
          "encoding\",\"LTime\":0}\n");
}

TEST_CASE("stream: sends the user events and queries that match the filter") {
    const auto [filter, hears] = GENERATE(table<const char*, const char*>({
        {"*", "deploy other load"},
        {"", "deploy other load"},
        {"user", "deploy other"},
        {"user:deploy", "deploy"},
        {"user:", "deploy other"},
        {"query", "load"},
        {"query:load,user:other", "other load"},
        {"query:other", ""},
        {"member-join", ""},
    }));
    CAPTURE(filter);
    FakeBackend backend;
    TestSession conn(backend);
    conn.send(std::string(R"({"Command":"stream","Seq":3,"Type":")") + filter + "\"}\n");
    conn.take_output();
    publish_user_event(conn, {.ltime = 1, .name = "deploy", .payload = {}, .coalesce = false});
    publish_user_event(conn, {.ltime = 2, .name = "other", .payload = {}, .coalesce = false});
    conn.publish(incoming_query(1));
    std::string names;
    const std::string lines = conn.take_output();
    for (const char* name : {"deploy", "other", "load"})
        if (lines.contains(R"("Name":")" + std::string(name) + "\""))
            names += (names.empty() ? "" : " ") + std::string(name);
    CHECK(names == hears);
}

TEST_CASE("stream: JSON records of user events and queries have all fields") {
    FakeBackend backend;
    TestSession conn(backend);
    conn.send(R"({"Command":"stream","Seq":3,"Type":"*"})"
              "\n");
    conn.take_output();
    publish_user_event(conn, {.ltime = 9, .name = "deploy", .payload = "a\xff", .coalesce = true});
    CHECK(conn.take_output() ==
          "{\"Seq\":3,\"Error\":\"\",\"Coalesce\":true,\"Event\":\"user\",\"LTime\":9,"
          "\"Name\":\"deploy\",\"Payload\":\"a\xef\xbf\xbd\",\"PayloadBase64\":\"Yf8=\","
          "\"Time\":1234}\n");
    conn.publish(incoming_query(1), {.wall_ns = 55, .now = TimePoint(7s) - 22ns});
    CHECK(conn.take_output() ==
          "{\"Seq\":3,\"Error\":\"\",\"Deadline\":77,\"Event\":\"query\",\"ID\":1,\"LTime\":12,"
          "\"Name\":\"load\",\"Payload\":\"15m\",\"Source\":\"n7\",\"Time\":55}\n");
}

TEST_CASE("stream: a slow client loses events and queries, and receives their count") {
    FakeBackend backend;
    TestSession conn(backend);
    conn.send(R"({"Command":"stream","Seq":3,"Type":"*"})"
              "\n");
    conn.take_output();
    conn.link.full = true;
    for (int i = 0; i < 3; ++i)
        publish_user_event(conn, {.ltime = 1, .name = "deploy", .payload = {}, .coalesce = false});
    conn.publish(incoming_query(1));
    CHECK(conn.take_output().empty());
    CHECK(conn.stats.records_dropped == 4);
    conn.link.full = false;
    conn.session->resume();
    CHECK(conn.take_output() == "{\"Seq\":3,\"Error\":\"\",\"Event\":\"lost\",\"Lost\":4}\n");
    conn.publish(incoming_query(2));
    CHECK_THAT(conn.take_output(), Contains("\"ID\":1,"));  // the dropped query did not use an ID
}

// ---- outgoing queries ----

TEST_CASE("query: passes on all fields, and sends responses only to the requester") {
    FakeBackend backend;
    backend.ltime = 5;
    TestSession asker(backend);
    TestSession other(backend);
    other.send(R"({"Command":"stream","Type":"*"})"
               "\n");
    other.take_output();
    CHECK(asker.send(query_line) == "{\"Seq\":4,\"Error\":\"\",\"LTime\":5}\n");
    REQUIRE(backend.queries.size() == 1);
    const cluster::QueryRequest& wanted = backend.queries[0].wanted;
    CHECK(wanted.name == "load");
    CHECK(wanted.payload == "15m");
    CHECK(wanted.filter_nodes == std::vector<Bytes>{"n1"});
    CHECK(wanted.filter_tags == std::vector<std::pair<Bytes, Bytes>>{{"role", "we."}});
    CHECK(wanted.relay_factor == 2);
    CHECK(wanted.wants_acks);
    CHECK(wanted.timeout == 2s);
    CHECK(asker.session->is_subscribed());
    asker.take_output();
    backend.answer(0, Kind::Ack, "n1");
    backend.answer(0, Kind::Response, "n1", "0.5\n");
    backend.answer(0, Kind::Done);
    CHECK(
        asker.take_output() ==
        "{\"Seq\":4,\"Error\":\"\",\"From\":\"n1\",\"Payload\":null,\"Type\":\"ack\"}\n"
        "{\"Seq\":4,\"Error\":\"\",\"From\":\"n1\",\"Payload\":\"0.5\\n\",\"Type\":\"response\"}\n"
        "{\"Seq\":4,\"Error\":\"\",\"Acks\":1,\"From\":\"\",\"Lost\":0,\"Payload\":null,"
        "\"Responses\":1,\"Type\":\"done\"}\n");
    CHECK(other.take_output().empty());
    CHECK_FALSE(asker.session->is_subscribed());
}

TEST_CASE("query: responses to concurrent queries are kept apart") {
    FakeBackend backend;
    TestSession conn(backend);
    conn.send(handshake());
    conn.send(request("query", 5, named("a")));
    conn.send(request("query", 6, named("b")));
    conn.take_output();
    backend.answer(1, Kind::Response, "n1", "x");
    CHECK(objects_in(conn.take_output()).at(0).find("Seq")->uint() == 6U);
    backend.answer(0, Kind::Done);
    CHECK(objects_in(conn.take_output()).at(0).find("Seq")->uint() == 5U);
    backend.answer(0, Kind::Response, "n1", "x");  // ignored after Done
    CHECK(conn.take_output().empty());
    backend.answer(1, Kind::Done);
    CHECK(objects_in(conn.take_output()).at(0).find("Seq")->uint() == 6U);
}

TEST_CASE("query: a slow client loses responses, but never the done record") {
    FakeBackend backend;
    TestSession conn(backend);
    conn.send(query_line);
    conn.take_output();
    conn.link.full = true;
    backend.answer(0, Kind::Ack, "n1");
    backend.answer(0, Kind::Response, "n1", "x");
    CHECK(conn.take_output().empty());
    backend.answer(0, Kind::Done);
    CHECK_THAT(conn.take_output(), Contains("\"Acks\":0,\"From\":\"\",\"Lost\":2,"));
    CHECK(conn.stats.records_dropped == 2);
}

TEST_CASE("query: responses for a disconnected client are discarded") {
    FakeBackend backend;
    {
        TestSession conn(backend);
        conn.send(query_line);
        REQUIRE(backend.queries.size() == 1);
    }
    CHECK_NOTHROW(backend.answer(0, Kind::Response, "n1", "x"));
    CHECK_NOTHROW(backend.answer(0, Kind::Done));
}

TEST_CASE("query: an invalid query is rejected before it is sent") {
    const auto [fields, error] = GENERATE(table<std::string, std::string>({
        {R"("Name":"_serf_list-keys")", "Queries cannot contain the '_serf_' prefix"},
        {R"("Name":"_serf_ping","Payload":"x")", "Queries cannot contain the '_serf_' prefix"},
        {R"("Name":"q","Timeout":-1)", "a query's timeout must be from 0 to 24h"},
        {R"("Name":"q","Timeout":86400000000001)", "a query's timeout must be from 0 to 24h"},
        {R"("Name":"q","FilterTags":{"role":"("})",
         "the regex for tag 'role', '(', is not valid: missing ): ("},
        {R"("Name":"q","RelayFactor":256)",
         "query: field RelayFactor: expected at most 255, found 256"},
        {R"("Name":"q","Payload":{})", "query: field Payload: expected text, found a map"},
        {R"("Name":"q","FilterNodes":"n1")",
         "query: field FilterNodes: expected a list, found text"},
    }));
    FakeBackend backend;
    TestSession conn(backend);
    CHECK(conn.send("{\"Command\":\"query\"," + fields + "}\n") ==
          "{\"Seq\":0,\"Error\":\"" + error + "\",\"LTime\":0}\n");
    CHECK(backend.calls.empty());
    CHECK_FALSE(conn.session->is_subscribed());
}

TEST_CASE("query: the internal _serf_ping query is allowed") {
    FakeBackend backend;
    TestSession conn(backend);
    conn.send("{\"Command\":\"query\",\"Name\":\"_serf_ping\",\"RequestAck\":true}\n");
    CHECK(backend.calls == std::vector<std::string>{"query _serf_ping "});
}

TEST_CASE("query: the number of running queries per client is limited") {
    FakeBackend backend;
    TestSession conn(backend);
    conn.send(handshake());
    for (std::size_t i = 0; i <= max_queries; ++i)
        conn.send(request("query", 10 + i, named("q")));
    conn.session->resume();
    conn.session->resume();
    conn.session->resume();
    CHECK(backend.queries.size() == max_queries);
    CHECK_THAT(conn.take_output(), Contains("Too many queries on this connection"));
    backend.answer(0, Kind::Done);
    conn.send(request("query", 3, named("q")));
    CHECK(backend.queries.size() == max_queries + 1);
}

// ---- incoming queries ----

TEST_CASE("respond: query IDs are local to the connection") {
    FakeBackend backend;
    TestSession conn(backend);
    conn.send("{\"Command\":\"stream\",\"Seq\":1,\"Type\":\"query\"}\n");
    conn.send("{\"Command\":\"stream\",\"Seq\":2,\"Type\":\"query:load\"}\n");
    conn.publish(incoming_query(900));
    CHECK_THAT(conn.take_output(), Contains("\"Seq\":1") && Contains("\"ID\":1,") &&
                                       Contains("\"Seq\":2") && Contains("\"ID\":2,"));
    conn.publish(incoming_query(901));
    CHECK_THAT(conn.take_output(), Contains("\"ID\":3,") && Contains("\"ID\":4,"));
    CHECK(conn.send("{\"Command\":\"respond\",\"ID\":2,\"Payload\":\"1.5\"}\n") ==
          "{\"Seq\":0,\"Error\":\"\"}\n");
    conn.send("{\"Command\":\"respond\",\"ID\":3,\"PayloadBase64\":\"/w==\"}\n");
    CHECK(backend.calls == std::vector<std::string>{"respond 900 1.5", "respond 901 \xff"});
    CHECK(conn.send("{\"Command\":\"respond\",\"ID\":5}\n") ==
          "{\"Seq\":0,\"Error\":\"No pending queries matching ID\"}\n");
    TestSession other(backend);
    CHECK(other.send("{\"Command\":\"respond\",\"ID\":1}\n") ==
          "{\"Seq\":0,\"Error\":\"No pending queries matching ID\"}\n");
}

TEST_CASE("respond: a late response gets a deadline error, or Serf's error for its clients") {
    FakeBackend backend;
    constexpr std::string_view too_late =
        "failed to respond to key query: response is past the deadline";
    backend.refusal = Error{std::string(too_late), ErrorCode::PastDeadline};
    const bool extended = GENERATE(false, true);
    TestSession conn(backend);
    conn.send(handshake(extended));
    conn.send(request("stream", 2, StreamRequest{.type = "query"}));
    conn.publish(incoming_query(900));
    const auto respond = [&] {
        const auto answer =
            objects_in(conn.send(request("respond", 3, RespondRequest{.id = 1, .payload = "x"})));
        return *answer.at(0).find("Error")->text();
    };
    CHECK(respond() == (extended ? too_late : errors::no_pending_query));
    CHECK(respond() == errors::no_pending_query);  // the query was removed
    CHECK(backend.calls.size() == 1);
}

TEST_CASE("respond: the number of unanswered queries per client is limited") {
    FakeBackend backend;
    TestSession conn(backend);
    conn.send("{\"Command\":\"stream\",\"Type\":\"query\"}\n");
    for (std::size_t i = 0; i <= PendingQueries::max_kept; ++i)
        conn.publish(incoming_query(i));
    conn.take_output();
    CHECK_THAT(conn.send("{\"Command\":\"respond\",\"ID\":1}\n"), Contains("No pending queries"));
    CHECK_THAT(conn.send("{\"Command\":\"respond\",\"ID\":2}\n"), Contains("\"Error\":\"\""));
}

// ---- keys ----

TEST_CASE("list-keys: returns each member's keys to extended clients") {
    FakeBackend backend;
    cluster::KeyReport& report = backend.key_report;
    report.error = "2/3 nodes reported success";
    report.members = 3;
    report.responses = 2;
    report.messages = {{"n2", "truncated"}};
    report.keys = {{"QQ==", 2}, {"Qg==", 1}};
    report.primary_keys = {{"QQ==", 2}};
    report.key_lists = {{"n1", {"QQ==", "Qg=="}}, {"n\xff", {"QQ=="}}};
    report.silent = {"n3"};
    report.gone = {"n0"};
    TestSession conn(backend);
    CHECK(conn.send("{\"Command\":\"list-keys\"}\n") ==
          "{\"Seq\":0,\"Error\":\"2/3 nodes reported success\",\"Gone\":[\"n0\"],\"KeyLists\":["
          "{\"Keys\":[\"QQ==\",\"Qg==\"],\"Name\":\"n1\"},"
          "{\"Keys\":[\"QQ==\"],\"Name\":\"n\xef\xbf\xbd\",\"NameBase64\":\"bv8=\"}],"
          "\"Keys\":{\"QQ==\":2,\"Qg==\":1},\"Messages\":{\"n2\":\"truncated\"},\"NumErr\":0,"
          "\"NumNodes\":3,\"NumResp\":2,\"PrimaryKeys\":{\"QQ==\":2},\"Silent\":[\"n3\"]}\n");
}

TEST_CASE("key commands: pass the decoded key to the backend and block later requests") {
    const auto [command, call] = GENERATE(table<std::string, std::string>({
        {"install-key", "keys install 0123456789abcdef"},
        {"use-key", "keys use 0123456789abcdef"},
        {"remove-key", "keys remove 0123456789abcdef"},
    }));
    FakeBackend backend;
    backend.replies_at_once = false;
    TestSession conn(backend);
    CHECK(conn.send("{\"Command\":\"" + command + "\",\"Key\":\"MDEyMzQ1Njc4OWFiY2RlZg==\"}\n" +
                    "{\"Command\":\"stop\",\"Seq\":9}\n")
              .empty());
    CHECK(backend.calls == std::vector<std::string>{call});
    backend.complete_one();
    CHECK(conn.take_output() ==
          "{\"Seq\":0,\"Error\":\"\",\"Gone\":[],\"KeyLists\":[],\"Keys\":null,\"Messages\":{},"
          "\"NumErr\":0,"
          "\"NumNodes\":0,\"NumResp\":0,\"PrimaryKeys\":{},\"Silent\":[]}\n"
          "{\"Seq\":9,\"Error\":\"\"}\n");
}

TEST_CASE("key commands: the report for a disconnected client is discarded") {
    FakeBackend backend;
    backend.replies_at_once = false;
    {
        TestSession conn(backend);
        CHECK(conn.send("{\"Command\":\"list-keys\"}\n").empty());
    }
    CHECK_NOTHROW(backend.complete_one());
}

TEST_CASE("messaging handlers: read-only clients cannot send messages or access keys") {
    const auto line = GENERATE(
        as<std::string>(), R"({"Command":"event","Name":"e"})", R"({"Command":"query","Name":"q"})",
        R"({"Command":"respond","ID":1})", R"({"Command":"install-key","Key":"QQ=="})",
        R"({"Command":"use-key","Key":"QQ=="})", R"({"Command":"remove-key","Key":"QQ=="})",
        R"({"Command":"list-keys"})");
    FakeBackend backend;
    TestSession conn(backend, unix_access(/*peer=*/1000, /*owner=*/997, {}));
    CHECK_THAT(conn.send(line + "\n"), Contains("permission denied: only root and uid 997"));
    CHECK(backend.calls.empty());
    CHECK(refused(conn, "permission") == 1);
    CHECK_THAT(conn.send("{\"Command\":\"get-coordinate\",\"Node\":\"n1\"}\n"),
               Contains("\"Error\":\"\""));
}

TEST_CASE("messaging handlers: a wrong field type closes only a Serf client's connection") {
    const auto line = GENERATE(
        as<std::string>(), R"({"Command":"event","Name":[]})",
        R"({"Command":"event","Coalesce":"yes"})", R"({"Command":"query","Timeout":[]})",
        R"({"Command":"query","FilterTags":{"a":1}})", R"({"Command":"respond","ID":-1})",
        R"({"Command":"install-key","Key":7})", R"({"Command":"get-coordinate","Node":{}})");
    CAPTURE(line);
    FakeBackend backend;
    TestSession conn(backend);
    CHECK_THAT(conn.send(line + "\n"), Contains("expected"));
    CHECK(conn.send("{\"Command\":\"stop\",\"Seq\":2}\n") == "{\"Seq\":2,\"Error\":\"\"}\n");
    CHECK(backend.calls.empty());
    TestSession serf(backend);
    serf.send(handshake());
    std::string bytes = request("query", 2);
    format::MsgpackEncoder encoder(bytes, /*extended=*/false);
    encoder.begin_map(1);
    encoder.uint_field("Name", 1);
    CHECK(serf.send(bytes).empty());
    CHECK(serf.link.finished);
}
