#include "agent/frontends/api/server/rpc_session.h"

#include <catch2/catch.hpp>

#include "agent/frontends/api/protocol/members.h"
#include "tests/unit/api/fake_backend.h"
#include "tests/unit/api/test_session.h"

using namespace muster;
using namespace muster::api;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using Catch::Matchers::StartsWith;

namespace {

Access reader_only() {
    return unix_access(/*peer=*/1000, /*owner=*/997, {});
}

std::uint64_t refused(const TestSession& conn, const char* reason) {
    const auto found = conn.stats.refused.find(reason);
    return found != conn.stats.refused.end() ? found->second : 0;
}

std::string min_index_request(std::uint64_t seq, std::uint64_t index, Duration wait = {}) {
    return encode(
        RequestHeader{.command = "members", .seq = seq, .min_index = index, .max_wait = wait});
}

}  // namespace

// ---- the two encodings ----

TEST_CASE("RpcSession: a JSON line gets a one-line reply without a handshake") {
    FakeBackend backend;
    backend.add("node-a", "10.0.0.1:7946", {{"role", "web"}});
    TestSession conn(backend);
    CHECK(conn.send("{\"Command\":\"members\",\"Seq\":7}\n") ==
          "{\"Seq\":7,\"Error\":\"\",\"Index\":2,\"Members\":[{\"Addr\":\"10.0.0.1\","
          "\"DelegateCur\":5,\"DelegateMax\":5,\"DelegateMin\":2,\"Drained\":false,"
          "\"HeldOut\":null,\"Incarnation\":1,"
          "\"Name\":\"node-a\",\"Port\":7946,\"ProtocolCur\":2,\"ProtocolMax\":5,\"ProtocolMin\":1,"
          "\"Self\":true,\"Since\":5000000000,\"Status\":\"alive\",\"Suspect\":false,"
          "\"Tags\":{\"role\":\"web\"}}]}\n");
}

TEST_CASE("RpcSession: commands can be sent in JSON") {
    FakeBackend backend;
    backend.join_outcome.joined = 1;
    backend.sections = {{"agent", {{"name", "node-a"}}}};
    backend.warning_texts = {"beware"};
    backend.own_tags = {{"a", "1"}};
    TestSession conn(backend);
    const auto [line, answer] = GENERATE(table<std::string, std::string>({
        {R"({"Command":"handshake","Version":1})", R"({"Seq":0,"Error":""})"},
        {R"({"Command":"join","Existing":["h"]})", R"({"Seq":0,"Error":"","Failed":[],"Num":1})"},
        {R"({"Command":"force-leave","Node":"x","Prune":true})", R"({"Seq":0,"Error":""})"},
        {R"({"Command":"leave"})", R"({"Seq":0,"Error":""})"},
        {R"({"Command":"tags","Tags":{"b":"2"},"DeleteTags":["a"]})",
         R"({"Seq":0,"Error":"","Index":1,"Tags":{"b":"2"}})"},
        {R"({"Command":"stats"})",
         R"({"Seq":0,"Error":"","Index":1,"Warnings":["beware"],"agent":{"name":"node-a"}})"},
        {R"({"Command":"stream","Type":"*"})", R"({"Seq":0,"Error":""})"},
        {R"({"Command":"monitor"})", R"({"Seq":0,"Error":""})"},
        {R"({"Command":"stop","Stop":1})", R"({"Seq":0,"Error":""})"},
        {R"({"Command":"members-filtered","Name":"none"})",
         R"({"Seq":0,"Error":"","Index":1,"Members":[]})"},
    }));
    CHECK(conn.send(line + "\n") == answer + "\n");
}

TEST_CASE("RpcSession: an invalid JSON line gets an error, and the next line is handled") {
    FakeBackend backend;
    TestSession conn(backend);
    const auto [line, answer] = GENERATE(table<std::string, std::string>({
        {R"({"Command":)", R"({"Seq":0,"Error":"invalid JSON or UTF-8 at byte 13"})"},
        {R"([])", ""},  // the first byte must be a brace
        {R"({"Seq":4})", R"({"Seq":4,"Error":"request: field Command is missing"})"},
        {R"({"Command":"bogus","Seq":4})", R"({"Seq":4,"Error":"Unsupported command"})"},
        {R"({"Command":"force-leave","Node":7,"Seq":4})",
         R"({"Seq":4,"Error":"force-leave: field Node: expected text, found a number"})"},
        {R"({"Command":"members-filtered","Name":"(","Seq":4})",
         R"({"Seq":4,"Error":"the regex for the name, '(', is not valid: missing ): (",)"
         R"("Index":1,"Members":[]})"},
        {R"({"Command":"stream","Type":"bogus","Seq":4})",
         R"({"Seq":4,"Error":"Invalid event filter"})"},
    }));
    CAPTURE(line);
    if (answer.empty()) {
        CHECK(conn.send(line + "\n").empty());
        CHECK(conn.link.finished);
        return;
    }
    CHECK(conn.send(line + "\n") == answer + "\n");
    CHECK_FALSE(conn.link.finished);
    CHECK(conn.send("\n{\"Command\":\"stop\"}\n") == "{\"Seq\":0,\"Error\":\"\"}\n");
}

TEST_CASE("RpcSession: an unterminated line is rejected at the size limit") {
    FakeBackend backend;
    ServerConfig config;
    config.limits.request_bytes = 100;
    TestSession conn(backend, TestSession::full_access(), config);
    CHECK(conn.send("{" + std::string(200, ' ')) ==
          "{\"Seq\":0,\"Error\":\"the request is too large\"}\n");
    CHECK(conn.link.finished);
    CHECK(refused(conn, "too-large") == 1);
}

TEST_CASE("RpcSession: JSON is rejected on a connection for Serf's clients") {
    FakeBackend backend;
    Access access = TestSession::full_access();
    access.json = false;
    TestSession conn(backend, access);
    CHECK(conn.send("{\"Command\":\"members\"}\n").empty());
    CHECK(conn.link.finished);
    CHECK(refused(conn, "not-a-request") == 1);
}

// ---- hostile bytes ----

TEST_CASE("RpcSession: malformed input closes the connection and is counted by reason") {
    FakeBackend backend;
    TestSession conn(backend);
    conn.send(handshake());
    conn.take_output();
    const auto [bytes, reason] = GENERATE(table<std::string, const char*>({
        {"\xc1", "undecodable"},
        {"\x81\xa1\x61\xc1", "undecodable"},
        {"\x80", "undecodable"},  // a header without Command
        {"\x81\xa7"
         "Command"
         "\xa7"
         "members",
         "undecodable"},  // a header without Seq
        {"\x82\xa7"
         "Command"
         "\x01\xa3"
         "Seq"
         "\x01",
         "undecodable"},
        {"\x81\x01\x01", "undecodable"},  // a key that is a number
        {"\xdf\xff\xff\xff\xff", "too-large"},
        {"\x81\xa1\x61\xc6\xff\xff\xff\xff", "too-large"},
        {"\x93\x01\x02\x03", "undecodable"},  // a list
    }));
    CAPTURE(bytes);
    CHECK(conn.send(bytes).empty());
    CHECK(conn.link.finished);
    CHECK(refused(conn, reason) == 1);
    CHECK(conn.send(handshake()).empty());  // later input is ignored
}

TEST_CASE("RpcSession: a mistyped body closes a Serf connection, but not an extended one") {
    FakeBackend backend;
    const std::string wrong = request("stop", 2) +
                              "\x81\xa4"
                              "Stop"
                              "\xa1x";
    TestSession serf(backend);
    serf.send(handshake());
    CHECK(serf.send(wrong).empty());
    CHECK(serf.link.finished);
    TestSession ours(backend);
    ours.send(handshake(/*extended=*/true));
    const std::vector<Value> answer = objects_in(ours.send(wrong));
    CHECK(*answer.at(0).find("Error")->text() ==
          "stop: field Stop: expected a whole number of at least 0, found text");
    CHECK_FALSE(ours.link.finished);
    CHECK(refused(ours, "undecodable") == 1);
}

// ---- the extended records ----

TEST_CASE("RpcSession: the handshake confirms and enables extended records") {
    FakeBackend backend;
    backend.add("node-a", "10.0.0.1:7946");
    backend.table[0].suspect = true;
    backend.table[0].incarnation = 9;
    TestSession conn(backend);
    const std::vector<Value> greeting = objects_in(conn.send(handshake(/*extended=*/true)));
    CHECK(*greeting.at(0).find("Extended")->boolean());
    const std::vector<Value> answer = objects_in(conn.send(request("members", 2)));
    CHECK(answer.at(1).find("Index")->uint() == 2);
    const Value& member = answer.at(1).find("Members")->list()->at(0);
    CHECK(member.find("Incarnation")->uint() == 9);
    CHECK(*member.find("Suspect")->boolean());
    CHECK(*member.find("Self")->boolean());
    CHECK(member.find("Since")->integer() == 5'000'000'000);
    CHECK(*member.find("Status")->text() == "alive");  // Serf has no suspect status
}

TEST_CASE("RpcSession: the fields of every record are sorted bytewise") {
    FakeBackend backend;
    backend.add("node-a", "10.0.0.1:7946");
    backend.join_outcome.failed = {{"h", "no"}};
    TestSession conn(backend);
    conn.send(handshake(/*extended=*/true));
    conn.send(request("stream", 2, StreamRequest{.type = "*"}));
    conn.send(request("monitor", 3, MonitorRequest{.level = "info"}));
    conn.take_output();
    conn.send(request("members", 4));
    conn.send(request("join", 5, JoinRequest{.seeds = {"h"}}));
    conn.send(request("tags", 6, TagsRequest{.set = {{"a", "b"}}}));
    const MemberEvent event = event_of(MemberEvent::Kind::Suspect);
    conn.publish(event, {.wall_ns = 1});
    MonitorRecord log({.level = LogLevel::Info, .wall_ns = 1, .text = "t"});
    conn.session->deliver(log);
    const auto check_sorted = [](const auto& self, const Value& value) -> void {
        if (const Value::Map* map = value.map()) {
            for (std::size_t i = 0; i < map->size(); ++i) {
                CHECK((i == 0 || (*map)[i - 1].key < (*map)[i].key));
                self(self, (*map)[i].value);
            }
        }
        if (const Value::List* list = value.list())
            for (const Value& element : *list)
                self(self, element);
    };
    const std::vector<Value> objects = objects_in(conn.take_output());
    CHECK(objects.size() == 10);
    for (const Value& object : objects)
        check_sorted(check_sorted, object);
}

TEST_CASE("RpcSession: a suspect matches status alive, and also suspect for extended clients") {
    FakeBackend backend;
    backend.add("node-a", "10.0.0.1:7946");
    backend.table[0].suspect = true;
    const auto count = [&](bool extended, const char* status) {
        TestSession conn(backend);
        conn.send(handshake(extended));
        const auto answer =
            objects_in(conn.send(request("members-filtered", 2, FilterRequest{.status = status})));
        return answer.at(1).find("Members")->list()->size();
    };
    CHECK(count(false, "alive") == 1);
    CHECK(count(false, "suspect") == 0);
    CHECK(count(true, "alive") == 1);
    CHECK(count(true, "suspect") == 1);
}

// ---- permissions ----

TEST_CASE("RpcSession: only root, the daemon's user and listed writers have write access") {
    CHECK(unix_access(0, 997, {}).may_change);
    CHECK(unix_access(997, 997, {}).may_change);
    CHECK(unix_access(1000, 997, {1000}).may_change);
    CHECK_FALSE(unix_access(1000, 997, {}).may_change);
    CHECK(unix_access(1000, 997, {}).denial ==
          "only root and uid 997, which runs musterd, may use this command, not uid 1000 (use "
          "sudo)");
    CHECK_THAT(unix_access(1000, 0, {}).denial, StartsWith("only root, which runs musterd, may"));
}

TEST_CASE("RpcSession: a read-only client's write fails with the permitted users") {
    FakeBackend backend;
    TestSession conn(backend, reader_only());
    conn.send(handshake());
    for (const std::string& each :
         {request("join", 2, JoinRequest{.seeds = {"h"}}), request("leave", 3),
          request("force-leave", 4, ForceLeaveRequest{.node = "x"}),
          request("tags", 5, TagsRequest{.set = {{"a", "b"}}})}) {
        const std::vector<Value> answer = objects_in(conn.send(each));
        CHECK_THAT(*answer.at(0).find("Error")->text(),
                   StartsWith("permission denied: only root and uid 997"));
    }
    CHECK(backend.calls.empty());
    CHECK(refused(conn, "permission") == 4);
    CHECK(objects_in(conn.send(request("members", 6))).size() == 2);
    CHECK(objects_in(conn.send(request("stream", 7, StreamRequest{}))).size() == 1);
}

TEST_CASE("RpcSession: a denied join still has a reply body") {
    FakeBackend backend;
    TestSession conn(backend, reader_only());
    conn.send(handshake());
    const auto answer = objects_in(conn.send(request("join", 2, JoinRequest{.seeds = {"h"}})));
    REQUIRE(answer.size() == 2);
    CHECK(answer[1].find("Num")->uint() == 0);
}

// ---- order ----

TEST_CASE("RpcSession: a request that waits for the backend blocks later requests") {
    FakeBackend backend;
    backend.replies_at_once = false;
    backend.join_outcome.joined = 1;
    TestSession conn(backend);
    conn.send(handshake());
    conn.take_output();
    CHECK(conn.send(request("join", 2, JoinRequest{.seeds = {"a"}}) +
                    request("join", 3, JoinRequest{.seeds = {"b"}}) + request("members", 4))
              .empty());
    CHECK(backend.calls == std::vector<std::string>{"join a"});
    CHECK_FALSE(conn.session->owes_input());
    backend.complete_one();
    CHECK(backend.calls == std::vector<std::string>{"join a", "join b"});
    backend.complete_one();
    const std::vector<Value> answers = objects_in(conn.take_output());
    REQUIRE(answers.size() == 6);
    CHECK(answers[0].find("Seq")->uint() == 2);
    CHECK(answers[2].find("Seq")->uint() == 3);
    CHECK(answers[4].find("Seq")->uint() == 4);
}

TEST_CASE("RpcSession: a client may disconnect while its request is pending") {
    FakeBackend backend;
    backend.replies_at_once = false;
    {
        TestSession conn(backend);
        conn.send(handshake() + request("join", 2, JoinRequest{.seeds = {"a"}}));
    }
    backend.complete_one();  // must not access the destroyed session
    CHECK(backend.pending.empty());
}

TEST_CASE("RpcSession: the reply carries the backend's error") {
    FakeBackend backend;
    backend.error = "timed out broadcasting node removal";
    TestSession conn(backend);
    conn.send(handshake());
    const auto answer =
        objects_in(conn.send(request("force-leave", 2, ForceLeaveRequest{.node = "x"})));
    CHECK(*answer.at(0).find("Error")->text() == backend.error);
}

TEST_CASE("RpcSession: handles a limited number of requests per loop iteration") {
    FakeBackend backend;
    TestSession conn(backend);
    conn.send(handshake());
    conn.take_output();
    std::string many;
    for (std::uint64_t seq = 1; seq <= 100; ++seq)
        many += request("stop", seq, StopRequest{});
    CHECK(objects_in(conn.send(many)).size() == 32);
    CHECK(conn.link.calls == 1);
    CHECK_FALSE(conn.session->owes_input());
    conn.session->resume();
    conn.session->resume();
    conn.session->resume();
    CHECK(objects_in(conn.take_output()).size() == 100);
    CHECK(conn.link.calls == 3);
}

TEST_CASE("RpcSession: members-filtered and stats each use a whole loop iteration") {
    const std::string costly =
        GENERATE(request("members-filtered", 2, FilterRequest{.name = "x"}), request("stats", 2));
    FakeBackend backend;
    TestSession conn(backend);
    conn.send(handshake());
    conn.take_output();
    CHECK(objects_in(conn.send(costly + costly)).size() == 2);
    CHECK(conn.link.calls == 1);
    conn.session->resume();
    CHECK(objects_in(conn.take_output()).size() == 4);
}

TEST_CASE("RpcSession: a costly filter spans loop iterations and uses its initial view") {
    FakeBackend backend;
    for (int i = 0; i < 200; ++i)
        backend.add("node-" + std::to_string(i), "10.0.0.1:7946", {{"t", Bytes(300, 'a')}});
    backend.add("other", "10.0.0.1:7946", {{"t", Bytes(300, 'b')}});
    const std::uint64_t index = backend.view_index;
    TestSession conn(backend);
    conn.send(handshake(/*extended=*/true));
    conn.take_output();
    const FilterRequest costly{.name = "node-.*", .tags = {{"t", "(a|b)*a(a|b){60}"}}};
    CHECK(conn.send(request("members-filtered", 2, costly) + request("stop", 3, StopRequest{}))
              .empty());
    CHECK(conn.session->is_busy());
    CHECK_FALSE(conn.session->owes_input());
    backend.table.clear();
    backend.raise(index + 1);
    unsigned turns = 0;
    for (; conn.session->is_busy() && turns < 100; ++turns) {
        CHECK(conn.link.calls == turns + 1);
        CHECK(conn.take_output().empty());
        conn.session->resume();
    }
    CHECK(turns > 1);
    const std::vector<Value> answers = objects_in(conn.take_output());
    REQUIRE(answers.size() == 3);
    CHECK(answers[1].find("Index")->uint() == index);
    CHECK(answers[1].find("Members")->list()->size() == 200);
    CHECK(*answers[1].find("Members")->list()->at(199).find("Name")->text() == "node-199");
    CHECK(answers[2].find("Seq")->uint() == 3);
}

TEST_CASE("RpcSession: handles no requests while the client's output is congested") {
    FakeBackend backend;
    TestSession conn(backend);
    conn.send(handshake());
    conn.link.full = true;
    CHECK(conn.send(request("members", 2)).empty());
    CHECK_FALSE(conn.session->owes_input());
    CHECK(conn.session->is_busy());
    conn.link.full = false;
    conn.take_output();
    conn.session->resume();
    CHECK(objects_in(conn.take_output()).size() == 2);
}

// ---- reading at an index ----

TEST_CASE("RpcSession: a blocking read waits until the view reaches its index") {
    FakeBackend backend;
    TestSession conn(backend);
    conn.send(handshake(/*extended=*/true));
    conn.take_output();
    CHECK(conn.send(min_index_request(2, 5)).empty());
    CHECK(conn.link.wake == 60s);
    conn.session->on_view(4);
    CHECK(conn.take_output().empty());
    backend.view_index = 5;
    conn.session->on_view(5);
    const std::vector<Value> answer = objects_in(conn.take_output());
    CHECK(answer.at(1).find("Index")->uint() == 5);
    CHECK_FALSE(conn.link.wake);
}

TEST_CASE("RpcSession: a blocking read returns at once if its index is reached") {
    FakeBackend backend;
    backend.view_index = 5;
    TestSession conn(backend);
    conn.send(handshake(/*extended=*/true));
    CHECK(objects_in(conn.send(min_index_request(2, 5))).size() == 2);
}

TEST_CASE("RpcSession: a blocking read that times out returns an error and a body") {
    FakeBackend backend;
    TestSession conn(backend);
    conn.send(handshake(/*extended=*/true));
    conn.take_output();
    conn.send(min_index_request(2, 50, 3s));
    CHECK(conn.link.wake == 3s);
    conn.session->on_timer();
    const std::vector<Value> answer = objects_in(conn.take_output());
    REQUIRE(answer.size() == 2);
    CHECK(*answer[0].find("Error")->text() ==
          "timed out waiting for index 50; the member list has index 1");
    conn.session->on_timer();  // a late timer finds no pending read
    CHECK(conn.take_output().empty());
}

TEST_CASE("RpcSession: the timeout of a blocking read is capped") {
    FakeBackend backend;
    TestSession conn(backend);
    conn.send(handshake(/*extended=*/true));
    conn.send(min_index_request(2, 50, 1000h));
    CHECK(conn.link.wake == 60s);
}

// ---- streams ----

TEST_CASE("RpcSession: monitor replays buffered log lines, then streams new ones") {
    FakeBackend backend;
    backend.kept_log = {{LogLevel::Info, 0, "old"}, {LogLevel::Err, 0, "bad"}};
    TestSession conn(backend);
    conn.send(handshake(/*extended=*/true));
    conn.take_output();
    const auto answer =
        objects_in(conn.send(request("monitor", 2, MonitorRequest{.level = "WARN"})));
    REQUIRE(answer.size() == 3);
    CHECK(*answer[2].find("Log")->text() == "bad");
    CHECK(*answer[2].find("Level")->text() == "err");
    conn.take_output();
    MonitorRecord quiet({.level = LogLevel::Info, .wall_ns = 0, .text = "quiet"});
    conn.session->deliver(quiet);
    CHECK(conn.take_output().empty());
    MonitorRecord loud({.level = LogLevel::Warn, .wall_ns = 0, .text = "loud"});
    conn.session->deliver(loud);
    CHECK(objects_in(conn.take_output()).size() == 2);
}

TEST_CASE("RpcSession: log lines for Serf's clients use Serf's format and are escaped") {
    FakeBackend backend;
    backend.kept_log = {{LogLevel::Warn, 0, "a\x1b[2J"}};
    TestSession conn(backend);
    conn.send(handshake());
    conn.take_output();
    const auto answer =
        objects_in(conn.send(request("monitor", 2, MonitorRequest{.level = "info"})));
    const std::string line = *answer.at(2).find("Log")->text();
    CHECK_THAT(line, Contains(" [WARN] a\\x1b[2J"));
    CHECK(line.size() == std::string("2006/01/02 15:04:05 [WARN] a\\x1b[2J").size());
}

TEST_CASE("RpcSession: records that overflow the queue are dropped, counted and reported") {
    FakeBackend backend;
    TestSession conn(backend);
    conn.send(handshake(/*extended=*/true));
    conn.send(request("stream", 2, StreamRequest{.type = "*"}));
    conn.take_output();
    const MemberEvent event = event_of(MemberEvent::Kind::Join);
    conn.link.full = true;
    for (int i = 0; i < 3; ++i)
        conn.publish(event, {.wall_ns = 1});
    CHECK(conn.take_output().empty());
    CHECK(conn.stats.records_dropped == 3);
    conn.link.full = false;
    conn.session->resume();
    const std::vector<Value> told = objects_in(conn.take_output());
    REQUIRE(told.size() == 2);
    CHECK(told[0].find("Seq")->uint() == 2);
    CHECK(*told[1].find("Event")->text() == "lost");
    CHECK(told[1].find("Lost")->uint() == 3);
}

TEST_CASE("RpcSession: Serf's clients do not receive muster's own events") {
    FakeBackend backend;
    const MemberEvent event = event_of(MemberEvent::Kind::Suspect);
    for (const bool extended : {false, true}) {
        TestSession conn(backend);
        conn.send(handshake(extended));
        conn.send(request("stream", 2, StreamRequest{.type = ""}));
        conn.take_output();
        conn.publish(event, {.wall_ns = 1});
        CHECK(conn.take_output().empty() == !extended);
    }
}

TEST_CASE("RpcSession: each matching stream receives a record once") {
    FakeBackend backend;
    TestSession conn(backend);
    conn.send(handshake());
    conn.send(request("stream", 2, StreamRequest{.type = "member-join,*"}) +
              request("stream", 3, StreamRequest{.type = "member-join"}) +
              request("stream", 4, StreamRequest{.type = "member-failed"}));
    conn.take_output();
    const MemberEvent event = event_of(MemberEvent::Kind::Join);
    conn.publish(event, {.wall_ns = 1});
    const std::vector<Value> records = objects_in(conn.take_output());
    REQUIRE(records.size() == 4);
    CHECK(records[0].find("Seq")->uint() == 2);
    CHECK(records[2].find("Seq")->uint() == 3);
}

TEST_CASE("RpcSession: the number of streams on a connection is limited") {
    FakeBackend backend;
    TestSession conn(backend);
    conn.send("{\"Command\":\"handshake\",\"Version\":1}\n");
    std::string last;
    for (int seq = 1; seq <= 65; ++seq) {
        conn.session->resume();
        last = conn.send(R"({"Command":"stream","Seq":)" + std::to_string(seq) + "}\n");
    }
    CHECK(last == "{\"Seq\":65,\"Error\":\"Too many streams on this connection\"}\n");
}
