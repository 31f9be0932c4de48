#include "agent/features/events/log_lines.h"

#include <catch2/catch.hpp>

#include "agent/core/cluster/tags/tags.h"

using namespace muster;
using cluster::Status;
using swim::CauseKind;
using Kind = MemberEvent::Kind;

namespace {

MemberEvent event(Kind kind, Status from, Status to, swim::Cause cause = {}) {
    MemberEvent event{};
    event.kind = kind;
    event.name = "n2";
    event.endpoint = *Endpoint::parse("10.0.0.2:7946", 0);
    event.from = from;
    event.to = to;
    event.incarnation = 4;
    event.cause = std::move(cause);
    return event;
}

}  // namespace

TEST_CASE("describe: each member event is one sentence with its cause") {
    struct Row {
        MemberEvent event;
        const char* text;
    };
    const auto row = GENERATE(values<Row>({
        {event(Kind::Join, Status::None, Status::Alive), "member n2 joined at 10.0.0.2:7946"},
        {event(Kind::Join, Status::Failed, Status::Alive),
         "member n2 rejoined at 10.0.0.2:7946 (previous status: failed)"},
        {event(Kind::Failed, Status::Alive, Status::Failed, {CauseKind::TimedOut, "", {"n3"}}),
         "member n2 failed: no answer to probes from n1, confirmed by n3"},
        {event(Kind::Failed, Status::Alive, Status::Failed, {CauseKind::TimedOut, "n4", {}}),
         "member n2 failed: no answer to probes from n4"},
        {event(Kind::Failed, Status::Alive, Status::Failed,
               {CauseKind::TimedOut, "n1", {"n3", "n4"}}),
         "member n2 failed: no answer to probes from n1, confirmed by n3, n4"},
        {event(Kind::Failed, Status::Alive, Status::Failed, {CauseKind::DeclaredDead, "n3", {}}),
         "member n2 failed: reported by n3"},
        {event(Kind::Failed, Status::Alive, Status::Failed, {CauseKind::PushPull, "n3", {}}),
         "member n2 failed: learned by push/pull with n3"},
        {event(Kind::Failed, Status::Alive, Status::Failed, {CauseKind::Relapsing, "", {}}),
         "member n2 failed: held out because it keeps refuting suspicions, which indicates packet "
         "loss"},
        {event(Kind::Failed, Status::Alive, Status::Failed, {CauseKind::Alive, "", {}}),
         "member n2 failed"},
        {event(Kind::Leave, Status::Leaving, Status::Left, {CauseKind::Left, "", {}}),
         "member n2 left"},
        {event(Kind::Leave, Status::Failed, Status::Left, {CauseKind::Left, "", {}}),
         "member n2 left (previous status: failed)"},
        {event(Kind::Failed, Status::Left, Status::Failed, {CauseKind::PushPull, "n3", {}}),
         "member n2 failed: it rejoined but is held out"},
        {event(Kind::Suspect, Status::Alive, Status::Alive, {CauseKind::Accused, "", {}}),
         "member n2 is suspected"},
        {event(Kind::Update, Status::Alive, Status::Alive),
         "member n2 was updated (address 10.0.0.2:7946)"},
        {event(Kind::Reap, Status::Failed, Status::None),
         "member n2 was removed from the member list (previous status: failed)"},
        {event(Kind::Suspect, Status::Alive, Status::Alive, {CauseKind::ProbeFailed, "", {}}),
         "member n2 is suspected: no answer to probes from n1"},
        {event(Kind::Suspect, Status::Alive, Status::Alive, {CauseKind::Accused, "n3", {}}),
         "member n2 is suspected: reported by n3"},
        {event(Kind::Cleared, Status::Alive, Status::Alive, {CauseKind::Refuted, "", {}}),
         "member n2 is no longer suspected: it refuted the suspicion (incarnation 4)"},
    }));
    CHECK(events::describe(row.event, "n1") == row.text);
}

TEST_CASE("quote_name: quotes a name that would be ambiguous in a log line") {
    CHECK(events::quote_name("n2") == "n2");
    CHECK(events::quote_name("web-1.example.com") == "web-1.example.com");
    CHECK(events::quote_name("") == "''");
    CHECK(events::quote_name("n1 failed: no answer") == "'n1 failed: no answer'");
    CHECK(events::quote_name("n1,") == "'n1,'");
    CHECK(events::quote_name("it's") == "'it's'");
    CHECK(events::quote_name("a\nb") == "'a\nb'");
}

TEST_CASE("describe: an update says how the tags changed") {
    MemberEvent update = event(Kind::Update, Status::Alive, Status::Alive);
    update.tags_before = *cluster::encode_tags({{"muster", "1"}, {"role", "web"}});
    update.tags = *cluster::encode_tags({{"muster", "1d"}, {"role", "db"}});
    CHECK(events::describe(update, "n1") ==
          "member n2 was drained; changed tags: role=db (was web)");
}

TEST_CASE("describe: a name conflict gives both addresses and the fix") {
    NameConflict conflict{"n1", *Endpoint::parse("10.0.0.1:7946", 0),
                          *Endpoint::parse("10.0.0.9:7946", 0)};
    CHECK(events::describe(conflict, "n1") ==
          "name conflict: the host at 10.0.0.9:7946 also uses this agent's name n1; this agent is "
          "at 10.0.0.1:7946 (rename one of them with --node or a new invitation, or wait if this "
          "host replaces that "
          "one)");
    CHECK(events::describe(conflict, "n2") ==
          "name conflict: 10.0.0.1:7946 and 10.0.0.9:7946 both use the name n1; ignoring the "
          "second (rename it with --node or a new invitation, or wait if it replaces the first)");
}

TEST_CASE("log_fields_of: returns the member, the old and new state, and the leader's term") {
    history::Change change;
    change.kind = history::Kind::MemberFailed;
    change.subject = "n2";
    change.from = history::MemberState::Suspect;
    change.to = history::MemberState::Failed;
    change.number = 9;
    LogFields fields = events::log_fields_of(change);
    CHECK(fields.event == "member-failed");
    CHECK(fields.member == "n2");
    CHECK(fields.from == "suspect");
    CHECK(fields.to == "failed");
    CHECK_FALSE(fields.term);

    change.kind = history::Kind::NewLeader;
    fields = events::log_fields_of(change);
    CHECK(fields.event == "new-leader");
    CHECK(fields.member == "n2");
    CHECK(fields.from.empty());
    CHECK(fields.to.empty());
    CHECK(fields.term == 9);

    change.kind = history::Kind::Conflict;
    fields = events::log_fields_of(change);
    CHECK(fields.event == "conflict");
    CHECK(fields.to.empty());
    CHECK_FALSE(fields.term);
}

TEST_CASE("MemberLines: mentions a failure only if this run has reported it") {
    const auto kind = GENERATE(Kind::Join, Kind::Leave, Kind::Reap);
    const MemberEvent end = event(kind, Status::Failed, Status::None);
    events::MemberLines lines;
    CHECK_THAT(lines.next(end, "n1"), Catch::Contains("previous run") && !Catch::Contains("fail"));
    CHECK(lines.next(event(Kind::Join, Status::None, Status::Alive), "n1") ==
          "member n2 joined at 10.0.0.2:7946");
    lines.next(event(Kind::Failed, Status::Alive, Status::Failed), "n1");
    CHECK_THAT(lines.next(end, "n1"), Catch::EndsWith("(previous status: failed)"));
}
