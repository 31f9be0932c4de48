// `explain` and `doctor`, in both encodings (docs/api.md).
#include "agent/api/protocol/errors.h"
#include "agent/api/protocol/history.h"
#include "agent/api/protocol/status.h"
#include "tests/unit/api/talk.h"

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
std::vector<Value> asked(FakeBackend& backend, const std::string& bytes) {
    Talk talk(backend);
    talk.say(handshake(/*extended=*/true));
    auto said = objects_in(talk.say(bytes));
    REQUIRE(said.size() == 2);
    return said;
}

}  // namespace

TEST_CASE("explain: the msgpack reply has sentences and evidence") {
    FakeBackend backend;
    backend.past = two_steps();
    backend.lives["n3"] = live_member();
    const auto said = asked(backend, request("explain", 2, ExplainRequest{.member = "n3"}));
    CHECK(said[0].find("Error")->text()->empty());
    const auto story = commands::explain.decode_reply(said[1]);
    REQUIRE(story);
    CHECK(story->member == "n3");
    CHECK(story->status == "failed");
    CHECK(story->since_ns == 0);
    REQUIRE(story->sentences.size() == 4);
    CHECK_THAT(story->sentences[1], Contains("it was suspected by n2"));
    CHECK_THAT(story->sentences[2], Contains("(suspected by n2, not confirmed)"));
    REQUIRE(story->evidence.size() == 2);
    CHECK(story->evidence[0].seq == 7);
    CHECK(story->evidence[1].event == "member-failed");
    CHECK(backend.calls == std::vector<std::string>{"history n3 0"});
}

TEST_CASE("explain: the JSON reply is one object") {
    FakeBackend backend;
    backend.past = two_steps();
    backend.lives["n3"] = live_member();
    Talk talk(backend);
    const std::string said = talk.say("{\"Command\":\"explain\",\"Seq\":4,\"Member\":\"n3\"}\n");
    CHECK_THAT(said, Contains("{\"Seq\":4,\"Error\":\"\",\"Evidence\":[{\"Addr\":\"10.0.0.3\",") &&
                         Contains("\"Member\":\"n3\",\"Sentences\":[\"n3 (10.0.0.3:7946, "
                                  "incarnation 0) has been listed as failed since ") &&
                         Contains("],\"Since\":0,\"Status\":\"failed\"}\n"));
}

TEST_CASE("explain: uses the newest changes of a member with a long history") {
    FakeBackend backend;
    backend.when_past = [](const history::Query& question) {
        CHECK(question.member == "n3");
        CHECK(question.newest);
        CHECK(question.limit == history::max_explained_changes);
        history::Page page;
        for (std::uint64_t seq = 1001; seq < 1001 + question.limit; ++seq)
            page.changes.push_back(
                step(seq, Kind::MemberUpdate, MemberState::Alive, MemberState::Alive));
        page.next = 1001 + question.limit;
        return page;
    };
    const auto said = asked(backend, request("explain", 2, ExplainRequest{.member = "n3"}));
    const auto story = commands::explain.decode_reply(said[1]);
    REQUIRE(story);
    CHECK(backend.calls.size() == 1);
    CHECK(story->evidence.size() == history::max_evidence);
    CHECK(story->evidence.back().seq == 1000 + history::max_explained_changes);
}

TEST_CASE("explain: an unknown or missing member name is an error") {
    FakeBackend backend;
    const auto said = asked(backend, request("explain", 2, ExplainRequest{.member = "n\x1b"}));
    CHECK(*said[0].find("Error")->text() ==
          "no member 'n\\x1b' in the member list or the history (see `muster members`)");
    Talk talk(backend);
    CHECK(talk.say("{\"Command\":\"explain\"}\n") ==
          "{\"Seq\":0,\"Error\":\"explain: field Member is missing\"}\n");
    CHECK_THAT(talk.say("{\"Command\":\"explain\",\"Member\":7}\n"), Contains("Member"));
}

TEST_CASE("explain: falls back to the current status if the history cannot be read") {
    FakeBackend backend;
    backend.past = Error{"the journal cannot be opened now"};
    backend.lives["n3"] = live_member();
    const auto story = commands::explain.decode_reply(
        asked(backend, request("explain", 2, ExplainRequest{.member = "n3"}))[1]);
    REQUIRE(story);
    CHECK(story->status == "failed");
    CHECK(story->sentences.back() ==
          "The cause is unknown because the history cannot be read: the journal cannot be opened "
          "now.");
    Talk talk(backend);
    CHECK_THAT(
        talk.say("{\"Command\":\"explain\",\"Member\":\"n4\"}\n"),
        Contains("\"Error\":\"the history cannot be read: the journal cannot be opened now\""));
}

TEST_CASE("doctor: returns findings in both encodings, and allows read-only clients") {
    FakeBackend backend;
    Access reader = Talk::full_access();
    reader.may_change = false;
    Talk talk(backend, reader);
    CHECK(talk.say("{\"Command\":\"doctor\"}\n") == "{\"Seq\":0,\"Error\":\"\",\"Findings\":[]}\n");
    backend.found_wrong = {{"f", "e", "r"}, {"g", "", ""}};
    CHECK(talk.say("{\"Command\":\"doctor\",\"Seq\":3}\n") ==
          "{\"Seq\":3,\"Error\":\"\",\"Findings\":[{\"Evidence\":\"e\",\"Finding\":\"f\","
          "\"Remedy\":\"r\"},{\"Evidence\":\"\",\"Finding\":\"g\",\"Remedy\":\"\"}]}\n");
    const auto reply = commands::doctor.decode_reply(asked(backend, request("doctor", 2))[1]);
    REQUIRE(reply);
    const std::vector<Finding>& findings = reply->findings;
    REQUIRE(findings.size() == 2);
    CHECK(findings.at(0).finding == "f");
    CHECK(findings.at(0).evidence == "e");
    CHECK(findings.at(0).remedy == "r");
}

TEST_CASE("members-missing: is streamed on request, and has its counts in the history") {
    FakeBackend backend;
    Talk talk(backend);
    talk.say("{\"Command\":\"stream\",\"Seq\":2,\"Type\":\"members-missing\"}\n");
    talk.heard();
    const events::Reachability missing{.alive = 3, .known = 10};
    const events::Reachability back{.alive = 5, .known = 10};
    talk.publish(missing, {.wall_ns = 55});
    talk.publish(back, {.wall_ns = 56});
    CHECK(talk.heard() ==
          "{\"Seq\":2,\"Error\":\"\",\"Alive\":3,\"Event\":\"members-missing\",\"Known\":10,"
          "\"Time\":55}\n");
    Talk serf(backend);
    serf.say(handshake());
    CHECK(*objects_in(serf.say(request("stream", 2, StreamRequest{.type = "members-back"})))
               .at(0)
               .find("Error")
               ->text() == errors::invalid_filter);
    serf.say(request("stream", 3, StreamRequest{.type = "*"}));
    serf.heard();
    serf.publish(back, {.wall_ns = 56});
    CHECK(serf.heard().empty());
    history::Change change;
    change.kind = Kind::MembersMissing;
    change.number = 3;
    change.number_before = 10;
    history::Page page;
    page.changes = {change};
    backend.past = page;
    const auto past =
        commands::history.decode_reply(asked(backend, request("history", 2, HistoryRequest{}))[1]);
    REQUIRE(past);
    CHECK(past->changes.at(0).event == "members-missing");
    CHECK(past->changes.at(0).number == 3);
    CHECK(past->changes.at(0).number_before == 10);
}
