// The history commands, in both encodings (docs/api.md).
#include <limits>

#include "agent/frontends/api/protocol/history.h"
#include "tests/unit/api/test_session.h"

using namespace muster;
using namespace muster::api;
using Catch::Matchers::Contains;
using history::Kind;
using history::MemberState;

namespace {

history::Change failure() {
    history::Change change;
    change.seq = 7;
    change.wall_ns = 1'000'000'007;
    change.clock_ns = 17;
    change.kind = Kind::MemberFailed;
    change.subject = "n1";
    change.from = MemberState::Suspect;
    change.to = MemberState::Failed;
    change.incarnation = 3;
    change.endpoint = *Endpoint::parse("10.0.0.1:7946", 0);
    change.tags = *cluster::encode_tags({{"role", "web"}});
    change.tags_before = *cluster::encode_tags({{"role", "db"}});
    change.cause = "accused";
    change.by = "n2";
    change.others = {"n3", "n4"};
    change.health = 1;
    return change;
}

history::Change ring_change_entry() {
    history::Change change;
    change.seq = 8;
    change.kind = Kind::Ring;
    change.subject = "default";
    change.number = 0x22;
    change.number_before = 0x11;
    return change;
}

history::Page page_of(std::vector<history::Change> changes) {
    history::Page page;
    page.changes = std::move(changes);
    page.oldest = 5;
    page.newest = 20;
    page.next = 9;
    page.more = true;
    return page;
}

history::PastSnapshot two_members() {
    history::PastSnapshot past;
    past.seq = 9;
    history::MemberEntry entry;
    entry.state = MemberState::Suspect;
    entry.endpoint = *Endpoint::parse("10.0.0.1:7946", 0);
    entry.tags = *cluster::encode_tags({{"role", "web"}});
    entry.incarnation = 3;
    entry.since_ns = 55;
    past.members["n1"] = entry;
    entry.state = MemberState::Left;
    past.members["node-a"] = entry;  // this agent itself
    return past;
}

// Sends the request as an extended client and returns the reply's body.
Value body_of(FakeBackend& backend, const std::string& asked) {
    TestSession conn(backend);
    conn.send(handshake(/*extended=*/true));
    const auto output = objects_in(conn.send(asked));
    REQUIRE(output.size() == 2);
    CHECK(output[0].find("Error")->text()->empty());
    return output[1];
}

std::string error_from(FakeBackend& backend, const std::string& asked) {
    TestSession conn(backend);
    conn.send(handshake(/*extended=*/true));
    const auto output = objects_in(conn.send(asked));
    REQUIRE(output.size() == 2);
    CHECK_FALSE(conn.link.finished);
    return std::string(*output[0].find("Error")->text());
}

}  // namespace

TEST_CASE("history: a msgpack change record has all fields") {
    FakeBackend backend;
    backend.history_page = page_of({failure(), ring_change_entry()});
    const auto reply =
        commands::history.decode_reply(body_of(backend, request("history", 2, HistoryRequest{})));
    REQUIRE(reply);
    CHECK(reply->oldest == 5);
    CHECK(reply->newest == 20);
    CHECK(reply->next == 9);
    CHECK(reply->more);
    REQUIRE(reply->changes.size() == 2);
    const history::ChangeRecord& change = reply->changes[0];
    CHECK(change.seq == 7);
    CHECK(change.wall_ns == 1'000'000'007);
    CHECK(change.event == "member-failed");
    CHECK(change.subject == "n1");
    CHECK(change.from == "suspect");
    CHECK(change.to == "failed");
    CHECK(change.incarnation == 3);
    CHECK(change.addr == "10.0.0.1");
    CHECK(change.port == 7946);
    CHECK(change.cause == "accused");
    CHECK(change.by == "n2");
    CHECK(change.others == std::vector<Bytes>{"n3", "n4"});
    CHECK(change.health == 1);
    CHECK(change.tags == format::TextMap{{"role", "web"}});
    CHECK(change.tags_before == format::TextMap{{"role", "db"}});
    const history::ChangeRecord& ring = reply->changes[1];
    CHECK(ring.event == "ring-changed");
    CHECK(ring.fingerprint == "0000000000000022");
    CHECK(ring.fingerprint_before == "0000000000000011");
    CHECK(ring.number == 0);
    CHECK(ring.addr.empty());
    CHECK_FALSE(ring.tags_before);
}

TEST_CASE("history: a JSON change record is one object, with null for absent fields") {
    FakeBackend backend;
    backend.history_page = page_of({failure(), ring_change_entry()});
    TestSession conn(backend);
    CHECK(conn.send("{\"Command\":\"history\",\"Seq\":4}\n") ==
          "{\"Seq\":4,\"Error\":\"\",\"Changes\":["
          "{\"Addr\":\"10.0.0.1\",\"By\":\"n2\",\"Cause\":\"accused\",\"Clock\":17,"
          "\"Event\":\"member-failed\",\"Fingerprint\":null,\"FingerprintBefore\":null,"
          "\"From\":\"suspect\",\"Health\":1,\"Incarnation\":3,\"Number\":0,\"NumberBefore\":0,"
          "\"Others\":[\"n3\",\"n4\"],\"Payload\":null,\"Port\":7946,\"Seq\":7,"
          "\"Subject\":\"n1\",\"Tags\":{\"role\":\"web\"},\"TagsBefore\":{\"role\":\"db\"},"
          "\"Time\":1000000007,\"To\":\"failed\"},"
          "{\"Addr\":\"\",\"By\":\"\",\"Cause\":\"\",\"Clock\":0,"
          "\"Event\":\"ring-changed\",\"Fingerprint\":\"0000000000000022\","
          "\"FingerprintBefore\":\"0000000000000011\",\"From\":\"none\",\"Health\":0,"
          "\"Incarnation\":0,\"Number\":0,\"NumberBefore\":0,\"Others\":[],\"Payload\":null,"
          "\"Port\":0,\"Seq\":8,"
          "\"Subject\":\"default\",\"Tags\":{},\"TagsBefore\":null,\"Time\":0,\"To\":\"none\"}],"
          "\"More\":true,\"Newest\":20,\"Next\":9,\"Oldest\":5}\n");
}

TEST_CASE("history: each kind of change has its event name and number") {
    FakeBackend backend;
    const auto [kind, word] = GENERATE(table<Kind, const char*>({
        {Kind::Start, "start"},
        {Kind::MemberJoin, "member-join"},
        {Kind::MemberLeave, "member-leave"},
        {Kind::MemberFailed, "member-failed"},
        {Kind::MemberUpdate, "member-update"},
        {Kind::MemberReap, "member-reap"},
        {Kind::MemberSuspect, "member-suspect"},
        {Kind::MemberCleared, "member-cleared"},
        {Kind::Conflict, "conflict"},
        {Kind::UserEvent, "user"},
        {Kind::LeaderAcquired, "leader-acquired"},
        {Kind::LeaderLost, "leader-lost"},
        {Kind::NewLeader, "new-leader"},
        {Kind::QuorumLost, "quorum-lost"},
        {Kind::QuorumRegained, "quorum-regained"},
        {Kind::Gap, "gap"},
        {Kind::MembersMissing, "members-missing"},
        {Kind::MembersBack, "members-back"},
    }));
    history::Change change;
    change.kind = kind;
    change.number = 41;
    change.payload = "\xff";
    backend.history_page = page_of({change});
    const auto reply =
        commands::history.decode_reply(body_of(backend, request("history", 2, HistoryRequest{})));
    REQUIRE(reply);
    CHECK(reply->changes.at(0).event == word);
    CHECK(reply->changes.at(0).number == 41);
    CHECK(reply->changes.at(0).payload == "\xff");
    CHECK(reply->changes.at(0).fingerprint.empty());
}

TEST_CASE("history: JSON adds base64 fields for invalid UTF-8") {
    FakeBackend backend;
    history::Change change;
    change.kind = Kind::UserEvent;
    change.subject = Bytes("\xff\0n", 3);
    change.payload = "\xff";
    backend.history_page = page_of({change});
    TestSession conn(backend);
    CHECK_THAT(conn.send("{\"Command\":\"history\"}\n"),
               Contains("\"SubjectBase64\":\"/wBu\"") && Contains("\"PayloadBase64\":\"/w==\""));
}

TEST_CASE("history: request fields reach the journal query in both encodings") {
    FakeBackend backend;
    std::vector<history::Query> asked;
    backend.on_history = [&](const history::Query& question) {
        asked.push_back(question);
        return history::Page{};
    };
    SECTION("all fields") {
        const HistoryRequest wanted{.member = "n1", .from = 4, .since_ns = -5, .limit = 10};
        body_of(backend, request("history", 2, wanted));
        TestSession conn(backend);
        conn.send(
            "{\"Command\":\"history\",\"Member\":\"n1\",\"From\":4,\"Since\":-5,\"Limit\":10}\n");
        REQUIRE(asked.size() == 2);
        for (const history::Query& question : asked) {
            CHECK(question.member == "n1");
            CHECK(question.from == 4);
            CHECK(question.since_ns == -5);
            CHECK(question.limit == 10);
        }
    }
    SECTION("no fields") {
        body_of(backend, request("history", 2, HistoryRequest{}));
        TestSession conn(backend);
        CHECK(conn.send("{\"Command\":\"history\"}\n") ==
              "{\"Seq\":0,\"Error\":\"\",\"Changes\":[],\"More\":false,\"Newest\":0,\"Next\":1,"
              "\"Oldest\":1}\n");
        REQUIRE(asked.size() == 2);
        for (const history::Query& question : asked) {
            CHECK(question.member.empty());
            CHECK(question.from == 0);
            CHECK_FALSE(question.since_ns);
            CHECK(question.limit == history::max_page_size);
        }
    }
    SECTION("a member name that is not UTF-8") {
        TestSession conn(backend);
        conn.send("{\"Command\":\"history\",\"MemberBase64\":\"/wBu\"}\n");
        REQUIRE(asked.size() == 1);
        CHECK(asked[0].member == Bytes("\xff\0n", 3));
    }
    SECTION("extreme integer values") {
        constexpr std::int64_t first = std::numeric_limits<std::int64_t>::min();
        constexpr std::uint64_t last = std::numeric_limits<std::uint64_t>::max();
        body_of(backend, request("history", 2, HistoryRequest{.from = last, .since_ns = first}));
        REQUIRE(asked.size() == 1);
        CHECK(asked[0].from == last);
        CHECK(asked[0].since_ns == first);
    }
}

TEST_CASE("members-at: returns member records, with the last change number as the index") {
    FakeBackend backend;
    backend.past_members = two_members();
    const auto body = body_of(backend, request("members-at", 2, MembersAtRequest{.seq = 9}));
    const auto reply = commands::members_at.decode_reply(body);
    REQUIRE(reply);
    CHECK(reply->index == 9);
    REQUIRE(reply->members.size() == 2);
    CHECK(reply->members[0].name == "n1");
    CHECK(reply->members[0].status.text == "alive");
    CHECK(reply->members[0].suspect == true);
    CHECK(reply->members[0].incarnation == 3);
    CHECK(reply->members[0].tags == format::TextMap{{"role", "web"}});
    CHECK(reply->members[0].self == false);
    CHECK(reply->members[1].status.text == "left");
    CHECK(reply->members[1].self == true);
    TestSession conn(backend);
    CHECK_THAT(conn.send("{\"Command\":\"members-at\",\"Time\":-1}\n"),
               Contains("{\"Seq\":0,\"Error\":\"\",\"Index\":9,\"Members\":[{\"Addr\":"
                        "\"10.0.0.1\",") &&
                   Contains("\"Name\":\"n1\"") && Contains("\"Since\":55"));
    CHECK(backend.calls == std::vector<std::string>{"members-at 9", "members-at 0"});
}

TEST_CASE("members-at: passes a change number or a timestamp to the journal") {
    FakeBackend backend;
    std::vector<history::PointInTime> asked;
    backend.on_members_at = [&](const history::PointInTime& moment) {
        asked.push_back(moment);
        return history::PastSnapshot{};
    };
    TestSession conn(backend);
    conn.send("{\"Command\":\"members-at\",\"At\":0}\n");
    conn.send("{\"Command\":\"members-at\",\"Time\":-7}\n");
    body_of(backend, request("members-at", 2, MembersAtRequest{.time_ns = 12}));
    REQUIRE(asked.size() == 3);
    CHECK(asked[0].seq == 0U);
    CHECK_FALSE(asked[1].seq);
    CHECK(asked[1].wall_ns == -7);
    CHECK_FALSE(asked[2].seq);
    CHECK(asked[2].wall_ns == 12);
}

TEST_CASE("history: an invalid JSON request is rejected without reading the journal") {
    FakeBackend backend;
    TestSession conn(backend);
    const auto [line, words] = GENERATE(table<const char*, const char*>({
        {"{\"Command\":\"history\",\"From\":\"x\"}", "From"},
        {"{\"Command\":\"history\",\"From\":-1}", "From"},
        {"{\"Command\":\"history\",\"From\":1.5}", "From"},
        {"{\"Command\":\"history\",\"Limit\":-1}", "Limit"},
        {"{\"Command\":\"history\",\"Limit\":[]}", "Limit"},
        {"{\"Command\":\"history\",\"Since\":\"10m\"}", "Since"},
        {"{\"Command\":\"history\",\"Member\":7}", "Member"},
        {"{\"Command\":\"history\",\"MemberBase64\":\"?\"}", "MemberBase64: expected base64"},
        {"{\"Command\":\"members-at\",\"At\":-1}", "At"},
        {"{\"Command\":\"members-at\",\"At\":\"10m\"}", "At"},
        {"{\"Command\":\"members-at\",\"Time\":\"10m\"}", "Time"},
        {"{\"Command\":\"members-at\"}",
         "members-at: exactly one of the fields At and Time is required"},
        {"{\"Command\":\"members-at\",\"At\":1,\"Time\":1}", "exactly one of the fields At"},
    }));
    CAPTURE(line);
    const std::string output = conn.send(std::string(line) + "\n");
    CHECK_THAT(output, Contains(words));
    CHECK_THAT(output,
               !Contains("\"Error\":\"\"") && !Contains("Changes") && !Contains("Members\""));
    CHECK(backend.calls.empty());
    CHECK_FALSE(conn.link.finished);
    CHECK_THAT(conn.send("{\"Command\":\"history\"}\n"), Contains("\"Error\":\"\""));
}

TEST_CASE("history: an invalid msgpack request is rejected without reading the journal") {
    FakeBackend backend;
    const auto map_of = [](const char* key, const std::string& value) {
        return request("history", 2) + "\x81" +
               static_cast<char>(0xa0 + std::string_view(key).size()) + key + value;
    };
    CHECK_THAT(error_from(backend, map_of("From", "\xff")), Contains("From"));      // -1
    CHECK_THAT(error_from(backend, map_of("Limit", "\xff")), Contains("Limit"));    // -1
    CHECK_THAT(error_from(backend, map_of("Member", "\x07")), Contains("Member"));  // 7
    CHECK_THAT(error_from(backend, map_of("Since", "\xa1x")), Contains("Since"));   // "x"
    CHECK(backend.calls.empty());
}

TEST_CASE("history: journal errors are returned to the client") {
    FakeBackend backend;
    const std::string words = "there is no change 9 yet: the newest one is 8";
    backend.history_page = Error{"the journal cannot be opened now"};
    backend.past_members =
        history::PastSnapshot{.seq = 0, .members = {}, .unavailable_reason = words};
    CHECK(error_from(backend, request("history", 2, HistoryRequest{})) ==
          "the history cannot be read: the journal cannot be opened now");
    CHECK(error_from(backend, request("members-at", 2, MembersAtRequest{.seq = 9})) == words);
    TestSession conn(backend);
    CHECK(
        conn.send("{\"Command\":\"history\",\"Seq\":3}\n") ==
        "{\"Seq\":3,\"Error\":\"the history cannot be read: the journal cannot be opened now\"}\n");
    CHECK(conn.send("{\"Command\":\"members-at\",\"At\":9}\n") ==
          "{\"Seq\":0,\"Error\":\"" + words + "\"}\n");
    backend.past_members = Error{"cannot read journal.db: disk I/O error"};
    CHECK(error_from(backend, request("members-at", 2, MembersAtRequest{.seq = 9})) ==
          "the history cannot be read: cannot read journal.db: disk I/O error");
}

TEST_CASE("history: read-only clients are allowed") {
    FakeBackend backend;
    backend.past_members = two_members();
    Access reader = TestSession::full_access();
    reader.may_change = false;
    reader.denial = "only root";
    TestSession conn(backend, reader);
    CHECK_THAT(conn.send("{\"Command\":\"history\"}\n"), Contains("\"Error\":\"\""));
    CHECK_THAT(conn.send("{\"Command\":\"members-at\",\"At\":9}\n"),
               Contains("\"Error\":\"\"") && Contains("\"Index\":9"));
    CHECK_THAT(conn.send("{\"Command\":\"drain\",\"On\":true}\n"), Contains("only root"));
}

TEST_CASE("history: a pending read blocks the next request, and a closed client gets no reply") {
    FakeBackend backend;
    backend.replies_at_once = false;
    TestSession conn(backend);
    CHECK(conn.send("{\"Command\":\"history\",\"Seq\":1}\n{\"Command\":\"members-at\",\"Seq\":2,"
                    "\"At\":0}\n")
              .empty());
    CHECK(backend.calls == std::vector<std::string>{"history  0"});
    backend.complete_one();
    CHECK_THAT(conn.take_output(), Contains("\"Seq\":1") && !Contains("\"Seq\":2"));
    CHECK(backend.calls == std::vector<std::string>{"history  0", "members-at 0"});
    conn.session.reset();
    backend.complete_one();
    CHECK(conn.take_output().empty());
}
