// `explain` and `doctor`, in both encodings (docs/api.md).
#include "agent/frontends/api/protocol/errors.h"
#include "agent/frontends/api/protocol/history.h"
#include "agent/frontends/api/protocol/status.h"
#include "tests/unit/api/test_session.h"

using namespace muster;
using namespace muster::api;
using Catch::Matchers::Contains;
using history::Kind;
using history::MemberState;

namespace {

history::Change step(std::uint64_t seq, Kind kind, MemberState from, MemberState to) {
    history::Change change;
    change.seq = seq;
    change.kind = kind;
    change.subject = "n3";
    change.from = from;
    change.to = to;
    change.by = "n2";
    change.cause = kind == Kind::MemberFailed ? "timed-out" : "accused";
    change.endpoint = *Endpoint::parse("10.0.0.3:7946", 0);
    return change;
}

history::Page two_steps() {
    history::Page page;
    page.changes = {step(7, Kind::MemberSuspect, MemberState::Alive, MemberState::Suspect),
                    step(8, Kind::MemberFailed, MemberState::Suspect, MemberState::Failed)};
    return page;
}

history::LiveStatus live_member() {
    history::LiveStatus live;
    live.state = MemberState::Failed;
    live.endpoint = *Endpoint::parse("10.0.0.3:7946", 0);
    return live;
}

// Sends the request and returns the reply's header and body.
std::vector<Value> reply_objects(FakeBackend& backend, const std::string& bytes) {
    TestSession conn(backend);
    conn.send(handshake(/*extended=*/true));
    auto output = objects_in(conn.send(bytes));
    REQUIRE(output.size() == 2);
    return output;
}

}  // namespace

TEST_CASE("explain: the msgpack reply has sentences and evidence") {
    FakeBackend backend;
    backend.history_page = two_steps();
    backend.live_statuses["n3"] = live_member();
    const auto output =
        reply_objects(backend, request("explain", 2, ExplainRequest{.member = "n3"}));
    CHECK(output[0].find("Error")->text()->empty());
    const auto explanation = commands::explain.decode_reply(output[1]);
    REQUIRE(explanation);
    CHECK(explanation->member == "n3");
    CHECK(explanation->status == "failed");
    CHECK(explanation->since_ns == 0);
    REQUIRE(explanation->sentences.size() == 4);
    CHECK_THAT(explanation->sentences[1], Contains("it was suspected by n2"));
    CHECK_THAT(explanation->sentences[2], Contains("(suspected by n2, not confirmed)"));
    REQUIRE(explanation->evidence.size() == 2);
    CHECK(explanation->evidence[0].seq == 7);
    CHECK(explanation->evidence[1].event == "member-failed");
    CHECK(backend.calls == std::vector<std::string>{"history n3 0"});
}

TEST_CASE("explain: the JSON reply is one object") {
    FakeBackend backend;
    backend.history_page = two_steps();
    backend.live_statuses["n3"] = live_member();
    TestSession conn(backend);
    const std::string output = conn.send("{\"Command\":\"explain\",\"Seq\":4,\"Member\":\"n3\"}\n");
    CHECK_THAT(output,
               Contains("{\"Seq\":4,\"Error\":\"\",\"Evidence\":[{\"Addr\":\"10.0.0.3\",") &&
                   Contains("\"Member\":\"n3\",\"Sentences\":[\"n3 (10.0.0.3:7946, "
                            "incarnation 0) has been listed as failed since ") &&
                   Contains("],\"Since\":0,\"Status\":\"failed\"}\n"));
}

TEST_CASE("explain: uses the newest changes of a member with a long history") {
    FakeBackend backend;
    backend.on_history = [](const history::Query& question) {
        CHECK(question.member == "n3");
        CHECK(question.newest);
        CHECK(question.limit == history::max_explained_changes);
        history::Page page;
        for (std::uint64_t seq = 1001; seq < 1001 + question.limit; ++seq) {
            page.changes.push_back(
                step(seq, Kind::MemberUpdate, MemberState::Alive, MemberState::Alive));
        }
        page.next = 1001 + question.limit;
        return page;
    };
    const auto output =
        reply_objects(backend, request("explain", 2, ExplainRequest{.member = "n3"}));
    const auto explanation = commands::explain.decode_reply(output[1]);
    REQUIRE(explanation);
    CHECK(backend.calls.size() == 1);
    CHECK(explanation->evidence.size() == history::max_evidence);
    CHECK(explanation->evidence.back().seq == 1000 + history::max_explained_changes);
}

TEST_CASE("explain: an unknown or missing member name is an error") {
    FakeBackend backend;
    const auto output =
        reply_objects(backend, request("explain", 2, ExplainRequest{.member = "n\x1b"}));
    CHECK(*output[0].find("Error")->text() ==
          "no member 'n\\x1b' in the member list or the history (see `muster members`)");
    TestSession conn(backend);
    CHECK(conn.send("{\"Command\":\"explain\"}\n") ==
          "{\"Seq\":0,\"Error\":\"explain: field Member is missing\"}\n");
    CHECK_THAT(conn.send("{\"Command\":\"explain\",\"Member\":7}\n"), Contains("Member"));
}

TEST_CASE("explain: falls back to the current status if the history cannot be read") {
    FakeBackend backend;
    backend.history_page = Error{"the journal cannot be opened now"};
    backend.live_statuses["n3"] = live_member();
    const auto explanation = commands::explain.decode_reply(
        reply_objects(backend, request("explain", 2, ExplainRequest{.member = "n3"}))[1]);
    REQUIRE(explanation);
    CHECK(explanation->status == "failed");
    CHECK(explanation->sentences.back() ==
          "The cause is unknown because the history cannot be read: the journal cannot be opened "
          "now.");
    TestSession conn(backend);
    CHECK_THAT(
        conn.send("{\"Command\":\"explain\",\"Member\":\"n4\"}\n"),
        Contains("\"Error\":\"the history cannot be read: the journal cannot be opened now\""));
}

TEST_CASE("doctor: returns findings in both encodings, and allows read-only clients") {
    FakeBackend backend;
    Access reader = TestSession::full_access();
    reader.may_change = false;
    TestSession conn(backend, reader);
    CHECK(conn.send("{\"Command\":\"doctor\"}\n") ==
          "{\"Seq\":0,\"Error\":\"\",\"Findings\":[]}\n");
    backend.doctor_findings = {{"f", "e", "r"}, {"g", "", ""}};
    CHECK(conn.send("{\"Command\":\"doctor\",\"Seq\":3}\n") ==
          "{\"Seq\":3,\"Error\":\"\",\"Findings\":[{\"Evidence\":\"e\",\"Finding\":\"f\","
          "\"Remedy\":\"r\"},{\"Evidence\":\"\",\"Finding\":\"g\",\"Remedy\":\"\"}]}\n");
    const auto reply =
        commands::doctor.decode_reply(reply_objects(backend, request("doctor", 2))[1]);
    REQUIRE(reply);
    const std::vector<Finding>& findings = reply->findings;
    REQUIRE(findings.size() == 2);
    CHECK(findings.at(0).finding == "f");
    CHECK(findings.at(0).evidence == "e");
    CHECK(findings.at(0).remedy == "r");
}

TEST_CASE("members-missing: is streamed on request, and has its counts in the history") {
    FakeBackend backend;
    TestSession conn(backend);
    conn.send("{\"Command\":\"stream\",\"Seq\":2,\"Type\":\"members-missing\"}\n");
    conn.take_output();
    const events::Reachability missing{.alive = 3, .known = 10};
    const events::Reachability back{.alive = 5, .known = 10};
    conn.publish(missing, {.wall_ns = 55});
    conn.publish(back, {.wall_ns = 56});
    CHECK(conn.take_output() ==
          "{\"Seq\":2,\"Error\":\"\",\"Alive\":3,\"Event\":\"members-missing\",\"Known\":10,"
          "\"Time\":55}\n");
    TestSession serf(backend);
    serf.send(handshake());
    CHECK(*objects_in(serf.send(request("stream", 2, StreamRequest{.type = "members-back"})))
               .at(0)
               .find("Error")
               ->text() == errors::invalid_filter);
    serf.send(request("stream", 3, StreamRequest{.type = "*"}));
    serf.take_output();
    serf.publish(back, {.wall_ns = 56});
    CHECK(serf.take_output().empty());
    history::Change change;
    change.kind = Kind::MembersMissing;
    change.number = 3;
    change.number_before = 10;
    history::Page page;
    page.changes = {change};
    backend.history_page = page;
    const auto past = commands::history.decode_reply(
        reply_objects(backend, request("history", 2, HistoryRequest{}))[1]);
    REQUIRE(past);
    CHECK(past->changes.at(0).event == "members-missing");
    CHECK(past->changes.at(0).number == 3);
    CHECK(past->changes.at(0).number_before == 10);
}
