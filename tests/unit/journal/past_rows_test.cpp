// What a view of the past has besides its members.
#include "agent/storage/journal/past_rows.h"

#include <catch2/catch.hpp>

#include "agent/storage/journal/journal_db.h"

namespace muster::journal {
namespace {

struct PastJournal {
    using Kind = history::Kind;
    using State = history::LeaderNote::State;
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
    std::uint64_t note(std::int64_t seconds, const history::LeaderNote& value) const {
        return add(seconds, history::change_of(value));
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
    CHECK(note(110, {State::Known, "a", 1}) == started);
    note(120, {State::Known, "", 0});
    note(130, {State::Known, "b", 2});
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
    note(110, {State::Known, "a", 1});
    start(200);  // after a crash
    note(250, {State::Stopped});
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
    note(110, {State::Known, "a", 1});
    add(200, Kind::Start, "self");  // after a crash and a downgrade
    add(210, Kind::NewLeader, "b", 2);
    start(300);
    note(310, {State::Known, "b", 2});
    CHECK(leader_of(at(115)) == "a/1");
    CHECK(leader_of(at(205)) == "?");
    CHECK(leader_of(at(215)) == "?");
    CHECK(leader_of(at(315)) == "b/2");
}

TEST_CASE_METHOD(PastJournal, "JournalDb: only the newest leader notes are kept") {
    start(100);
    for (std::int64_t i = 1; i <= max_leader_notes + 1; ++i)
        note(100 + i, {State::Known, "a", static_cast<std::uint64_t>(i)});
    CHECK(leader_of(at(101)) == "?");
    CHECK(leader_of(at(102)) == "a/2");
}

TEST_CASE_METHOD(PastJournal, "JournalDb: an unreached member counts as failed from the start") {
    start(100);
    add(100, Kind::MemberJoin, "unreached");
    add(100, Kind::MemberJoin, "reached");
    const std::uint64_t restarted = start(200);
    note(201, {State::Looked});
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
    note(100, {State::Looked});
    add(100, Kind::MemberJoin, "self");
    add(100, Kind::MemberJoin, "peer");
    add(100, Kind::Ring, "default", 12);
    const std::uint64_t restarted = start(200);
    note(201, {State::Known, "peer", 1});
    note(208, {State::Looked});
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

TEST_CASE_METHOD(PastJournal, "JournalDb: a stall is a downtime") {
    start(100);
    note(110, {State::Known, "a", 1});
    add(137, Kind::UserEvent, "deploy");  // read before the first tick
    note(138, {.state = State::Resumed, .term = 18 * second});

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
    note(100, {State::Known, "a", 0});
    start(200);
    SECTION("without voters") {
        note(201, {State::Known, "b", 0});
        CHECK(successor_of("follower").empty());
        CHECK(successor_of("a") == "b");
    }
    SECTION("not with voters") {
        note(201, {State::Known, "b", 2});
        CHECK(successor_of("a").empty());
    }
    SECTION("not after a later change of leader") {
        note(201, {State::Known, "b", 0});
        note(205, {State::Known, "c", 0});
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
