// What a view of the past has besides its members.
#include "agent/storage/journal/past_rows.h"

#include <catch2/catch.hpp>

#include "agent/features/history/marks.h"
#include "agent/storage/journal/journal_db.h"
#include "agent/storage/journal/note_rows.h"
#include "tests/support/temp_dir.h"

namespace muster::journal {
namespace {

struct PastJournal {
    using Kind = history::Kind;
    using NoteKind = history::NoteKind;
    static constexpr std::int64_t second = 1'000'000'000;

    // These return the number of the newest change.
    std::uint64_t add(std::int64_t seconds, history::Change change) const {
        change.wall_ns = seconds * second;
        Batch batch;
        batch.changes.push_back(std::move(change));
        REQUIRE(db->append(batch));
        return db->extent()->newest;
    }
    std::uint64_t add(std::int64_t seconds, Kind kind, const char* subject,
                      std::uint64_t number = 0, std::string_view cause = "") const {
        history::Change change;
        change.kind = kind;
        change.subject = subject;
        change.number = number;
        change.cause = cause;
        change.to = kind == Kind::MemberJoin     ? history::MemberState::Alive
                    : kind == Kind::MemberFailed ? history::MemberState::Failed
                                                 : history::MemberState::None;
        return add(seconds, std::move(change));
    }
    std::uint64_t note(std::int64_t seconds, history::Note value) const {
        value.wall_ns = seconds * second;
        Batch batch;
        batch.notes.push_back({0, std::move(value)});
        REQUIRE(db->append(batch));
        return db->extent()->newest;
    }
    std::uint64_t start(std::int64_t seconds) const {
        note(seconds, {});
        return add(seconds, Kind::Start, "self");
    }
    history::PastSnapshot at(std::int64_t seconds) const {
        return *db->view_at({.seq = {}, .wall_ns = seconds * second});
    }
    history::PastSnapshot after(std::uint64_t seq) const {
        return *db->view_at({.seq = seq, .ring = "default"});
    }
    static std::string leader_of(const history::PastSnapshot& past) {
        return past.leader ? past.leader->name + "/" + std::to_string(past.leader->term) : "?";
    }

    std::unique_ptr<JournalDb> db = std::move(JournalDb::open("", {})->db);
};

TEST_CASE_METHOD(PastJournal, "JournalDb: a past view has the leader of the last note of its run") {
    const std::uint64_t started = start(100);
    CHECK(note(110, {NoteKind::Leader, "a", 1}) == started);
    note(120, {NoteKind::Leader, "", 0});
    note(130, {NoteKind::Leader, "b", 2});
    const std::uint64_t elected = add(130, Kind::NewLeader, "b", 2);
    CHECK(elected == started + 1);
    const std::uint64_t restarted = start(200);

    CHECK(leader_of(at(105)) == "?");
    CHECK(leader_of(at(115)) == "a/1");
    CHECK(leader_of(at(125)) == "/0");
    CHECK(leader_of(at(135)) == "b/2");
    CHECK(leader_of(at(205)) == "?");
    CHECK(leader_of(after(started)) == "?");
    CHECK(leader_of(after(elected)) == "b/2");
    CHECK(leader_of(after(restarted)) == "?");
}

TEST_CASE_METHOD(PastJournal, "JournalDb: a downtime begins with the last record of a run") {
    const std::uint64_t started = start(100);
    note(110, {NoteKind::Leader, "a", 1});
    start(200);  // after a crash
    note(250, {NoteKind::Stopped});
    start(300);

    CHECK_FALSE(at(105).downtime);
    CHECK_FALSE(after(started).downtime);
    CHECK_FALSE(at(240).downtime);
    CHECK_FALSE(at(400).downtime);
    const auto period_at = [&](std::int64_t seconds) {
        const history::Downtime downtime = at(seconds).downtime.value();
        return std::tuple(downtime.from_ns / second, downtime.until_ns / second, downtime.is_exact);
    };
    CHECK(period_at(150) == std::tuple(110, 200, false));
    CHECK(period_at(260) == std::tuple(250, 300, true));
}

TEST_CASE_METHOD(PastJournal, "JournalDb: a history without notes has downtimes but no leaders") {
    add(100, Kind::Start, "self");
    add(110, Kind::NewLeader, "a", 1);
    add(200, Kind::Start, "self");
    CHECK_FALSE(at(105).downtime);
    CHECK(at(150).downtime.value().from_ns == 110 * second);
    CHECK(leader_of(at(150)) == "?");
}

TEST_CASE_METHOD(PastJournal, "JournalDb: a run without notes does not inherit an earlier leader") {
    start(100);
    note(110, {NoteKind::Leader, "a", 1});
    add(200, Kind::Start, "self");  // after a crash and a downgrade
    add(210, Kind::NewLeader, "b", 2);
    start(300);
    note(310, {NoteKind::Leader, "b", 2});
    CHECK(leader_of(at(115)) == "a/1");
    CHECK(leader_of(at(205)) == "?");
    CHECK(leader_of(at(215)) == "?");
    CHECK(leader_of(at(315)) == "b/2");
}

TEST_CASE_METHOD(PastJournal, "JournalDb: only the newest leader notes are kept") {
    start(100);
    for (std::int64_t i = 1; i <= max_notes + 1; ++i)
        note(100 + i, {NoteKind::Leader, "a", static_cast<std::uint64_t>(i)});
    CHECK(leader_of(at(101)) == "?");
    CHECK(leader_of(at(102)) == "a/2");
}

TEST_CASE_METHOD(PastJournal, "JournalDb: an unreached member counts as failed from the start") {
    start(100);
    add(100, Kind::MemberJoin, "unreached");
    add(100, Kind::MemberJoin, "reached");
    const std::uint64_t restarted = start(200);
    note(201, {NoteKind::Looked});
    add(208, Kind::MemberFailed, "reached", 0, "probe-failed");
    add(210, Kind::MemberFailed, "unreached", 0, history::cause_restart);

    CHECK(at(199).members.at("unreached").state == history::MemberState::Alive);
    CHECK(at(205).members.at("unreached").state == history::MemberState::Failed);
    CHECK(at(205).members.at("unreached").since_ns == 200 * second);
    CHECK(at(205).members.at("reached").state == history::MemberState::Alive);
    CHECK(after(restarted - 1).members.at("unreached").state == history::MemberState::Alive);
    CHECK(after(restarted).members.at("unreached").state == history::MemberState::Failed);
}

TEST_CASE_METHOD(PastJournal, "JournalDb: an agent that is looking has no peers and no ring") {
    start(100);
    note(100, {NoteKind::Looked});
    add(100, Kind::MemberJoin, "self");
    add(100, Kind::MemberJoin, "peer");
    add(100, Kind::Ring, "default", 12);
    const std::uint64_t restarted = start(200);
    note(201, {NoteKind::Leader, "peer", 1});
    note(208, {NoteKind::Looked});
    const std::uint64_t later = add(209, Kind::UserEvent, "deploy");
    start(300);  // its next note is lost

    CHECK(at(205).members.at("peer").state == history::MemberState::Failed);
    CHECK(at(205).members.at("peer").since_ns == 200 * second);
    CHECK(at(205).members.at("self").state == history::MemberState::Alive);
    for (const std::int64_t seconds : {105, 199, 208, 310})
        CHECK(at(seconds).members.at("peer").state == history::MemberState::Alive);
    CHECK(after(restarted).members.at("peer").state == history::MemberState::Alive);
    CHECK(after(restarted).ring.value().fingerprint == history::ring_not_built);
    CHECK(after(later).ring.value().fingerprint == 12U);
    CHECK(leader_of(after(later)) == "peer/1");
}

TEST_CASE_METHOD(PastJournal, "JournalDb: an agent is starting only while it is looking") {
    start(100);
    note(100, {NoteKind::Looked});
    const std::uint64_t joined = add(100, Kind::MemberJoin, "self");
    const std::uint64_t restarted = start(200);
    const std::uint64_t early = add(201, Kind::UserEvent, "deploy");
    note(204, {NoteKind::Looked});
    const std::uint64_t late = add(205, Kind::UserEvent, "deploy");
    start(300);  // its next note is lost

    for (const std::int64_t seconds : {200, 203, 309})
        CHECK(at(seconds).is_starting);
    for (const std::int64_t seconds : {101, 199, 204, 310})
        CHECK_FALSE(at(seconds).is_starting);
    CHECK(after(restarted).is_starting);
    CHECK(after(early).is_starting);
    CHECK_FALSE(after(joined).is_starting);
    CHECK_FALSE(after(late).is_starting);
}

TEST_CASE_METHOD(PastJournal, "JournalDb: a past view omits the members that a run did not list") {
    const auto list_of = [](const history::PastSnapshot& past) {
        std::string text;
        for (const auto& [name, member] : past.members)
            text += name + "=" + history::to_string(member.state) + " ";
        return text;
    };
    start(100);
    note(100, {NoteKind::Looked});
    for (const char* name : {"self", "peer", "stranger"})
        add(100, Kind::MemberJoin, name);
    add(110, Kind::MemberFailed, "down");
    const std::uint64_t restarted = start(200);
    const bool is_unlisted = GENERATE(false, true);
    if (is_unlisted)
        note(200, {NoteKind::Unlisted});
    add(202, Kind::MemberJoin, "new");
    note(204, {NoteKind::Looked});
    add(210, is_unlisted ? Kind::MemberReap : Kind::MemberFailed, "stranger", 0,
        history::cause_restart);
    add(212, Kind::MemberReap, "down", 0, "reaped");
    start(300);

    const std::string before = "down=failed peer=alive self=alive stranger=alive ";
    CHECK(list_of(at(199)) == before);
    CHECK(at(203).is_starting);
    CHECK_FALSE(at(205).is_starting);
    if (is_unlisted) {
        CHECK(list_of(at(203)) == "new=alive self=alive ");
        CHECK(list_of(at(205)) == "down=failed new=alive peer=alive self=alive ");
        CHECK(list_of(after(restarted)) == before);  // a watch builds on this
        CHECK(list_of(at(301)) == "new=failed peer=failed self=alive ");
    } else {
        CHECK(list_of(at(203)) == "down=failed new=alive peer=failed self=alive stranger=failed ");
        CHECK(list_of(at(205)) == "down=failed new=alive peer=alive self=alive stranger=failed ");
    }
}

TEST_CASE_METHOD(PastJournal, "JournalDb: a stall is a downtime") {
    start(100);
    note(110, {NoteKind::Leader, "a", 1});
    add(137, Kind::UserEvent, "deploy");  // read before the first tick
    note(138, {.kind = NoteKind::Resumed, .stall = std::chrono::seconds(18)});

    CHECK_FALSE(at(119).downtime);
    CHECK_FALSE(at(139).downtime);
    CHECK(at(130).downtime.value().from_ns == 120 * second);
    CHECK(at(130).downtime.value().until_ns == 138 * second);
    CHECK(leader_of(at(139)) == "a/1");
}

TEST_CASE_METHOD(PastJournal, "JournalDb: a leader that failed in a downtime has a successor") {
    const auto successor_of = [&](const char* member) {
        Batch batch;
        batch.full_view =
            Batch::FullView{at(300).members, Bytes(history::cause_restart), 300 * second, 0, true};
        batch.full_view->members.at(member).state = history::MemberState::Failed;
        const std::uint64_t before = db->extent()->newest;
        REQUIRE(db->append(batch));
        REQUIRE(db->extent()->newest == before + 1);
        return db->changes({before + 1})->at(0).payload;
    };
    start(100);
    add(100, Kind::MemberJoin, "a");
    add(100, Kind::MemberJoin, "follower");
    note(100, {NoteKind::Leader, "a", 0});
    start(200);
    SECTION("without voters") {
        note(201, {NoteKind::Leader, "b", 0});
        CHECK(successor_of("follower").empty());
        CHECK(successor_of("a") == "b");
    }
    SECTION("not if the successor's join has named it") {
        note(201, {NoteKind::Leader, "b", 0});
        history::Change join;
        join.kind = Kind::MemberJoin;
        join.to = history::MemberState::Alive;
        join.subject = join.payload = "b";
        add(201, join);
        CHECK(successor_of("a").empty());
    }
    SECTION("not with voters") {
        note(201, {NoteKind::Leader, "b", 2});
        CHECK(successor_of("a").empty());
    }
    SECTION("not after a later change of leader") {
        note(201, {NoteKind::Leader, "b", 0});
        note(205, {NoteKind::Leader, "c", 0});
        CHECK(successor_of("a").empty());
    }
}

TEST_CASE_METHOD(PastJournal, "JournalDb: only a repeated election keeps the cause 'restart'") {
    const auto cause_of = [&](const char* leader, std::uint64_t term) {
        const std::uint64_t seq = add(100, Kind::NewLeader, leader, term, history::cause_restart);
        return db->changes({seq})->at(0).cause;
    };
    CHECK(cause_of("a", 1).empty());
    CHECK(cause_of("a", 1) == history::cause_restart);
    CHECK(cause_of("a", 2).empty());
    CHECK(cause_of("b", 2).empty());
}

TEST_CASE_METHOD(PastJournal, "JournalDb: an agent's own join names it only if it had led") {
    const auto leader_after_return = [&](const char* member, const char* successor) {
        history::Change change;
        change.kind = Kind::MemberLeave;
        change.to = history::MemberState::Left;
        change.subject = member;
        change.payload = successor;
        add(100, change);
        start(100);
        change.kind = Kind::MemberJoin;
        change.to = history::MemberState::Alive;
        change.payload = member;
        return db->changes({add(100, change)})->at(0).payload;
    };
    CHECK(leader_after_return("self", "peer") == "self");
    CHECK(leader_after_return("self", "").empty());
    CHECK(leader_after_return("peer", "") == "peer");
}

TEST_CASE_METHOD(PastJournal, "JournalDb: only a continued outage keeps the cause 'restart'") {
    const auto is_repeated = [&] {
        const std::uint64_t seq = add(100, Kind::QuorumLost, "", 1, history::cause_restart);
        return db->changes({seq})->at(0).cause == history::cause_restart;
    };
    CHECK_FALSE(is_repeated());
    CHECK(is_repeated());
    add(100, Kind::QuorumRegained, "", 1);
    CHECK_FALSE(is_repeated());
    add(100, Kind::NewLeader, "a", 1);
    CHECK_FALSE(is_repeated());
}

TEST_CASE_METHOD(PastJournal, "JournalDb: a boot restarts the times of the live members") {
    start(100);
    add(100, Kind::MemberJoin, "peer");
    add(110, Kind::MemberFailed, "gone");
    start(200);
    note(300, {});
    history::Change boot;
    history::mark_boot(boot);
    add(300, boot);
    CHECK(at(290).members.at("peer").since_ns == 100 * second);
    CHECK(at(305).members.at("peer").state == history::MemberState::Failed);  // while it looks
    CHECK(at(350).members.at("peer").since_ns == 300 * second);
    add(400, Kind::UserEvent, "deploy");  // earlier views are now rebuilt from the changes
    CHECK(at(350).members.at("peer").since_ns == 300 * second);
    CHECK(at(350).members.at("gone").since_ns == 110 * second);
}

TEST_CASE_METHOD(PastJournal, "JournalDb: there is no view of a time whose changes were dropped") {
    start(100);
    add(200, Kind::Gap, "hook", 1);
    add(300, Kind::Gap, "", 1, history::cause_missed_events);
    add(400, Kind::Gap, "", 1);
    for (const std::int64_t seconds : {150, 250, 400})
        CHECK(at(seconds).unavailable_reason.empty());
    CHECK_THAT(at(350).unavailable_reason, Catch::Contains("could not be written"));
}

TEST_CASE_METHOD(PastJournal, "JournalDb: a note keeps its place among the changes of a batch") {
    Batch batch;
    batch.changes.resize(2);
    batch.notes = {{1, {NoteKind::Leader, "a", 1}}, {2, {NoteKind::Leader, "b", 2}}};
    REQUIRE(db->append(batch));
    add(100, Kind::UserEvent, "deploy");
    CHECK(leader_of(after(1)) == "?");
    CHECK(leader_of(after(2)) == "a/1");
    CHECK(leader_of(after(3)) == "b/2");
}

TEST_CASE_METHOD(PastJournal, "JournalDb: notes displace no changes from a small journal") {
    const TempDir directory;
    const auto reopen = [&](std::uint64_t max_size) {
        db.reset();
        db = std::move(JournalDb::open(directory / "journal.db", {.max_size = max_size})->db);
    };
    reopen(history::Retention().max_size);
    Batch batch;
    batch.changes.resize(500);
    for (std::uint64_t term = 1; term <= max_notes; ++term)
        batch.notes.push_back({500, {NoteKind::Leader, "a-leader-with-a-long-name", term}});
    REQUIRE(db->append(batch));

    constexpr std::uint64_t limit = 64 * 1024;
    reopen(limit);
    CHECK(db->extent()->oldest == 1);
    CHECK(db->bytes() <= limit + limit / 16);
    CHECK(leader_of(at(100)) == "a-leader-with-a-long-name/4096");
}

TEST_CASE_METHOD(PastJournal, "JournalDb: a past ring has the members from its adoption") {
    add(100, Kind::MemberJoin, "a");
    add(100, Kind::MemberJoin, "b");
    CHECK_FALSE(after(2).ring.value().fingerprint);
    add(100, Kind::Ring, "default", 12);
    add(100, Kind::Ring, "other", 99);
    const std::uint64_t failed = add(110, Kind::MemberFailed, "b");
    const std::uint64_t changed = add(113, Kind::Ring, "default", 1);

    CHECK(after(2).ring.value().fingerprint == 0U);
    CHECK(after(failed).ring.value().fingerprint == 12U);
    CHECK(after(failed).ring.value().members.at("b").state == history::MemberState::Alive);
    CHECK(after(changed).ring.value().fingerprint == 1U);
    CHECK(after(changed).ring.value().members.at("b").state == history::MemberState::Failed);
}

}  // namespace
}  // namespace muster::journal
