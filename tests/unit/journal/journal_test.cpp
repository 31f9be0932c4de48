#include "agent/storage/journal/journal.h"

#include <sqlite3.h>

#include <algorithm>
#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>

#include "agent/storage/journal/journal_db.h"
#include "tests/support/temp_dir.h"
#include "tests/unit/journal/journal_world.h"
#include "tests/unit/store/full_disk.h"

using namespace muster;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using Catch::Matchers::EndsWith;
using Catch::Matchers::StartsWith;
using history::Change;
using history::Kind;
using history::MemberState;
using store::FullDisk;
using test::since_1970;
using test::World;

namespace {

history::Query from(std::uint64_t seq, std::uint64_t limit = history::max_page_size) {
    history::Query question;
    question.from = seq;
    question.limit = limit;
    return question;
}

Change event(const std::string& name) {
    Change change;
    change.kind = Kind::UserEvent;
    change.subject = name;
    return change;
}

Change of_member(Kind kind, MemberState to, const Bytes& name) {
    Change change;
    change.kind = kind;
    change.subject = name;
    change.to = to;
    change.cause = "probe-failed";
    return change;
}

history::MemberEntry standing(MemberState standing) {
    history::MemberEntry entry;
    entry.state = standing;
    return entry;
}

std::vector<Bytes> subjects(const std::vector<Change>& changes) {
    std::vector<Bytes> all;
    all.reserve(changes.size());
    for (const Change& change : changes)
        all.push_back(change.subject);
    return all;
}

// Returns the changes in a closed journal.
std::vector<Change> written_in(const std::string& directory) {
    const auto opened = journal::JournalDb::open(directory + "/journal.db", {});
    REQUIRE(opened);
    const auto page = opened->db->read({});
    REQUIRE(page);
    return page->changes;
}

}  // namespace

TEST_CASE("Journal: the latest user events are loaded, however many other changes follow") {
    const TempDir directory;
    World world(directory.path);
    world.open();
    for (int i = 0; i < 1030; ++i)
        world.record(event(std::to_string(i)));
    world.write();
    const std::size_t others = GENERATE(std::size_t{0}, std::size_t{999}, std::size_t{1000});
    for (std::size_t i = 0; i <= others; ++i) {
        world.record(i < others ? of_member(Kind::MemberJoin, MemberState::Alive, std::to_string(i))
                                : event("last"));
    }
    world.write();
    const journal::Journal::Scan latest = world.journaling->scan();
    REQUIRE(latest.events.size() == 1024);
    CHECK(latest.events.front().name == "7");
    CHECK(latest.events.back().name == "last");
    CHECK(latest.early == (others == 0 ? 24 : 1023));
}

TEST_CASE("Journal: a scan finds an unfenced-leader event behind any number of user events") {
    const TempDir directory;
    World world(directory.path);
    world.open();
    const bool has_leader = GENERATE(false, true);
    const std::size_t events = GENERATE(std::size_t{0}, std::size_t{5}, std::size_t{1030});
    history::Change first = event("n1");
    first.kind = has_leader ? Kind::UnfencedLeader : Kind::NewLeader;
    world.record(first);
    for (std::size_t i = 0; i < events; ++i)
        world.record(event(std::to_string(i)));
    world.write();
    const journal::Journal::Scan scan = world.journaling->scan();
    CHECK(scan.has_unfenced_leader == has_leader);
    CHECK(scan.events.size() == std::min<std::size_t>(events, 1024));
}

TEST_CASE("Journal: writes changes in order with their original timestamps") {
    const TempDir directory;
    World world(directory.path);
    world.open();
    CHECK(world.journaling->path() == directory.file("journal.db"));
    world.record(event("a"));
    world.source.now += 5s;
    world.record(event("b"));
    world.source.now += 5s;
    CHECK(world.journaling->newest() == 0);
    world.write();
    CHECK(world.journaling->newest() == 2);
    CHECK(world.journaling->bytes() >= 4096);
    CHECK(world.journaling->bytes() % 512 == 0);
    const std::vector<Change> all = world.all();
    REQUIRE(subjects(all) == std::vector<Bytes>{"a", "b"});
    CHECK(all[0].seq == 1);
    CHECK(all[0].clock_ns == Duration(100s).count());
    CHECK(all[0].wall_ns == (since_1970 + 100s).count());
    CHECK(all[1].clock_ns == Duration(105s).count());
    CHECK(all[1].wall_ns == (since_1970 + 105s).count());
    CHECK(world.journaling->recorded() == 2);
    CHECK(world.journaling->lost() == 0);
    CHECK(world.journaling->failures() == 0);
    CHECK(world.journaling->next_deadline() == never);
    CHECK(world.view_reads == 0);
    CHECK(world.errors.empty());
}

TEST_CASE("Journal: writes one batch at a time and starts the next automatically") {
    World world("");
    world.open();
    world.record(event("a"));
    world.journaling->flush(world.clock.now());
    world.record(event("b"));
    world.journaling->flush(world.clock.now());  // too early: "a" is being written
    world.record(event("c"));
    world.await_write();
    world.await_write();
    CHECK(subjects(world.all()) == std::vector<Bytes>{"a", "b", "c"});
    CHECK(world.writes == 2);
}

TEST_CASE("Journal: batches a burst, and a concurrent read sees all of it") {
    World world("");
    world.open();
    world.record(event("first"));
    world.write();
    CHECK(world.writes == 1);
    for (int i = 0; i < 100; ++i) {
        world.record(event("more"));
        world.journaling->flush(world.clock.now());
    }
    const TimePoint due = world.journaling->next_deadline();
    CHECK(due > world.clock.now());
    CHECK(due <= world.clock.now() + journal::Journal::batch_interval);
    SECTION("time passes") {
        world.source.now += due - world.clock.now();
        world.journaling->tick(world.clock.now());
        world.await_write();
    }
    CHECK(world.all().size() == 101);
    CHECK(world.writes == 2);
    CHECK(world.journaling->next_deadline() == never);
}

TEST_CASE("Journal: an overflow is recorded as a gap followed by the full view") {
    World world("");
    world.open();
    world.record(of_member(Kind::MemberJoin, MemberState::Alive, "n1"));
    world.record(of_member(Kind::MemberJoin, MemberState::Alive, "n2"));
    world.record(of_member(Kind::MemberJoin, MemberState::Alive, "n4"));
    world.write();
    for (std::size_t i = 0; i < journal::Journal::max_pending_changes; ++i)
        world.record(event("e"));
    CHECK(world.errors.empty());
    // Five more, of which three change the view.
    world.record(of_member(Kind::MemberFailed, MemberState::Failed, "n1"));
    world.record(of_member(Kind::MemberReap, MemberState::None, "n2"));
    world.record(of_member(Kind::MemberJoin, MemberState::Alive, "n3"));
    world.record(event("lost"));
    world.record(event("lost"));
    world.view = {{"n1", standing(MemberState::Failed)},
                  {"n3", standing(MemberState::Alive)},
                  {"n4", standing(MemberState::Alive)}};
    REQUIRE(world.errors.size() == 1);
    CHECK_THAT(world.errors[0], StartsWith("journal writes are falling behind"));
    CHECK(world.journaling->lost() == 5);
    CHECK(world.journaling->recorded() == 3 + journal::Journal::max_pending_changes);
    world.source.now += 7s;
    world.write();
    CHECK(world.view_reads == 1);
    const auto tail = world.ask(from(3 + journal::Journal::max_pending_changes));
    REQUIRE(tail);
    REQUIRE(subjects(tail->changes) == std::vector<Bytes>{"e", "", "n2", "n2", "n1", "n3"});
    const Change& gap = tail->changes[1];
    CHECK(gap.kind == Kind::Gap);
    CHECK(gap.number == 5);
    CHECK(gap.clock_ns == Duration(107s).count());
    CHECK(tail->changes[2].kind == Kind::MemberLeave);
    CHECK(tail->changes[3].kind == Kind::MemberReap);
    CHECK(tail->changes[4].kind == Kind::MemberFailed);
    CHECK(tail->changes[4].from == MemberState::Alive);
    CHECK(tail->changes[4].to == MemberState::Failed);
    CHECK(tail->changes[5].kind == Kind::MemberJoin);
    for (std::size_t i = 2; i < 6; ++i) {
        CHECK(tail->changes[i].cause == history::cause_resync);
        CHECK(tail->changes[i].clock_ns == gap.clock_ns);
        CHECK(tail->changes[i].wall_ns == (since_1970 + 107s).count());
    }
    // Later changes are recorded normally.
    world.record(event("after"));
    world.write();
    CHECK(world.ask(from(gap.seq + 5))->changes.at(0).subject == "after");
    CHECK(world.journaling->lost() == 5);
    CHECK(world.view_reads == 1);
}

TEST_CASE("Journal: a second gap is counted and logged separately") {
    World world("");
    world.open();
    for (const std::uint64_t lost : {2U, 3U}) {
        for (std::size_t i = 0; i < journal::Journal::max_pending_changes + lost; ++i)
            world.record(event("e"));
        world.write();
        const history::Page end = *world.ask(from(~0ULL));
        const Change gap = world.ask(from(end.newest))->changes.at(0);
        CHECK(gap.kind == Kind::Gap);
        CHECK(gap.number == lost);
    }
    CHECK(world.journaling->lost() == 5);
    CHECK(world.errors.size() == 2);
}

TEST_CASE("Journal: retries a failed open with backoff and loses nothing") {
    const TempDir directory;
    World world(directory.file("later"));
    world.open();
    const std::string words = "cannot write " + directory.file("later/journal.db") + ": ";
    CHECK_THAT(world.journaling->last_error(), StartsWith(words + "unable to open database file"));
    REQUIRE(world.errors.size() == 1);
    CHECK(world.errors[0] == world.journaling->last_error() +
                                 "; membership is unaffected, and the write will be retried");
    world.record(event("a"));
    world.write();
    CHECK(world.journaling->failures() == 1);
    world.record(event("b"));
    world.journaling->flush(world.clock.now());  // too early
    CHECK_FALSE(world.ask());
    CHECK(world.journaling->failures() == 1);
    std::uint64_t failures = 1;
    for (const Duration pause : {1s, 2s, 4s, 8s, 16s, 32s, 60s, 60s}) {
        CHECK(world.journaling->next_deadline() == world.clock.now() + pause);
        world.pass(pause - 1ns);
        CHECK(world.journaling->next_deadline() == world.clock.now() + 1ns);
        world.pass(1ns);
        CHECK(world.journaling->next_deadline() ==
              world.clock.now() + journal::Journal::write_timeout);  // a retry is in progress
        world.await_write();
        CHECK(world.journaling->failures() == ++failures);
    }
    CHECK(world.errors.size() == 1);  // a repeated error is logged once
    const auto unanswered = world.ask();
    REQUIRE_FALSE(unanswered);
    CHECK_THAT(unanswered.error().text, StartsWith("the journal is unavailable"));

    std::filesystem::create_directory(directory.file("later"));
    world.pass(60s);
    world.await_write();
    CHECK(world.journaling->last_error().empty());
    CHECK(world.said ==
          std::vector<std::string>{directory.file("later/journal.db") + " is writable again"});
    world.await_write();  // "b" is written automatically
    CHECK(world.journaling->next_deadline() == never);
    CHECK(world.journaling->failures() == failures);
    const std::vector<Change> all = world.all();
    CHECK(subjects(all) == std::vector<Bytes>{"a", "b"});
    CHECK(all[0].clock_ns == Duration(100s).count());  // event time, not write time
}

TEST_CASE("Journal: reports a stalled write and fails history reads promptly") {
    const TempDir directory;
    World world(directory.path);
    world.open();
    world.record(event("a"));
    world.journaling->flush(world.clock.now());
    CHECK(world.journaling->next_deadline() == world.clock.now() + journal::Journal::write_timeout);
    std::optional<Result<history::Page>> early;
    world.journaling->read(from(0),
                           [&](const Result<history::Page>& page) { early.emplace(page); });
    std::optional<Result<std::vector<history::Delivery>>> of_hooks;
    world.journaling->waiting([&](const auto& found) { of_hooks.emplace(found); });
    world.pass(journal::Journal::write_timeout - 1ns);
    CHECK(world.journaling->last_error().empty());
    CHECK_FALSE(early);

    world.pass(1ns);  // the write's callback has not run, so it counts as stalled
    const std::string trouble = "a write to " + directory.file("journal.db") +
                                " has been stalled for 10 s (check the disk)";
    CHECK(world.journaling->last_error() == trouble);
    CHECK(world.errors ==
          std::vector<std::string>{
              trouble + "; membership is unaffected, and changes are buffered in memory"});
    REQUIRE(early);
    CHECK(early->error().text == trouble);
    CHECK_FALSE(of_hooks);  // reads for hooks keep waiting
    std::optional<Result<history::Page>> late;
    world.journaling->read(from(0), [&](const Result<history::Page>& page) { late.emplace(page); });
    REQUIRE(late);
    CHECK(late->error().text == trouble);
    world.record(event("b"));
    world.journaling->flush(world.clock.now());
    // The watches learn once that "b" is held back.
    CHECK(world.journaling->next_deadline() == world.clock.now() + 1s);
    world.pass(1s);
    CHECK(world.journaling->next_deadline() == never);

    world.await_write();
    CHECK(world.journaling->last_error().empty());
    CHECK(world.said ==
          std::vector<std::string>{directory.file("journal.db") + " is writable again"});
    world.await_write();  // "b" is written automatically
    CHECK(subjects(world.all()) == std::vector<Bytes>{"a", "b"});
    CHECK(of_hooks);
    CHECK(world.journaling->failures() == 0);
    CHECK(world.journaling->next_deadline() == never);
}

TEST_CASE("Journal: resumes without loss after a full disk") {
    const TempDir directory;
    World world(directory.path);
    world.open();
    world.record(event("a"));
    world.write();
    CHECK(world.journaling->last_error().empty());
    {
        const FullDisk full;
        world.record(event("b"));
        world.record(event("c"));
        world.write();
        CHECK(subjects(world.all()) == std::vector<Bytes>{"a"});  // reads still work
        world.record(event("d"));
        world.pass(1s);
        world.await_write();
        CHECK(subjects(world.all()) == std::vector<Bytes>{"a"});
    }
    CHECK(world.journaling->failures() == 2);
    CHECK_THAT(world.journaling->last_error(),
               StartsWith("cannot write " + directory.file("journal.db") + ": "));
    CHECK_FALSE(world.errors.empty());
    CHECK_THAT(world.errors[0],
               EndsWith("; membership is unaffected, and the write will be retried"));
    world.pass(2s);
    world.await_write();
    CHECK(world.journaling->last_error().empty());
    CHECK(world.said.size() == 1);
    world.await_write();
    const std::vector<Change> all = world.all();
    CHECK(subjects(all) == std::vector<Bytes>{"a", "b", "c", "d"});
    for (std::size_t i = 0; i < all.size(); ++i)
        CHECK(all[i].seq == i + 1);
    CHECK(world.journaling->lost() == 0);
    // The backoff starts over.
    {
        const FullDisk full;
        world.record(event("e"));
        world.write();
    }
    CHECK(world.journaling->next_deadline() == world.clock.now() + 1s);
}

TEST_CASE("Journal: there is no view of a time whose changes wait for a full disk") {
    const TempDir directory;
    World world(directory.path);
    const auto refusal_at = [&](TimePoint time) {
        std::optional<std::string> reason;
        world.journaling->read(
            history::PointInTime{.seq = {}, .wall_ns = world.clock.wall(time)},
            [&](const Result<history::PastSnapshot>& past) { reason = past->unavailable_reason; });
        while (!reason)
            world.posts.run_one();
        return *reason;
    };
    world.open();
    world.record(of_member(Kind::MemberJoin, MemberState::Alive, "n1"));
    world.write();
    world.pass(10s);
    const TimePoint failed_at = world.clock.now();
    {
        const FullDisk full;
        world.record(of_member(Kind::MemberFailed, MemberState::Failed, "n1"));
        world.write();
        CHECK(refusal_at(failed_at - 1s).empty());
        CHECK_THAT(refusal_at(failed_at), Contains("not stored yet: cannot write"));
    }
    world.pass(1s);
    world.await_write();
    CHECK(refusal_at(failed_at).empty());
}

TEST_CASE("Journal: an overflow during a write failure becomes a gap after recovery") {
    const TempDir directory;
    World world(directory.file("later"));
    world.open();
    world.record(of_member(Kind::MemberJoin, MemberState::Alive, "n1"));
    world.write();
    for (std::size_t i = 0; i < journal::Journal::max_pending_changes + 4; ++i)
        world.record(event("e"));
    CHECK(world.journaling->lost() == 4);
    world.view = {{"n1", standing(MemberState::Left)}};
    std::filesystem::create_directory(directory.file("later"));
    world.pass(1s);
    world.await_write();
    world.await_write();
    const auto head = world.ask(from(1, 2));
    CHECK(subjects(head->changes) == std::vector<Bytes>{"n1", "e"});
    const auto tail = world.ask(from(2 + journal::Journal::max_pending_changes));
    REQUIRE(subjects(tail->changes) == std::vector<Bytes>{"", "n1"});
    CHECK(tail->changes[0].number == 4);
    CHECK(tail->changes[1].kind == Kind::MemberLeave);
    CHECK(tail->changes[1].cause == history::cause_resync);
}

TEST_CASE("Journal: a read sees all changes flushed before it") {
    World world("");
    world.open();
    world.record(of_member(Kind::MemberJoin, MemberState::Alive, "n1"));
    world.journaling->flush(world.clock.now());
    CHECK(subjects(world.ask()->changes) == std::vector<Bytes>{"n1"});
    std::optional<history::PastSnapshot> past;
    world.journaling->read(history::PointInTime{.seq = 1, .wall_ns = 0},
                           [&](const Result<history::PastSnapshot>& view) { past = *view; });
    CHECK_FALSE(past);
    while (!past)
        world.posts.run_one();
    CHECK(past->seq == 1);
    CHECK(past->members.count("n1") == 1);
}

TEST_CASE("Journal: rejects excess reads immediately and serves the rest") {
    World world("");
    world.open();
    world.record(event("a"));
    world.journaling->flush(world.clock.now());
    std::vector<std::string> answers;
    const auto ask = [&] {
        world.journaling->read(history::Query{}, [&](const Result<history::Page>& page) {
            answers.push_back(page ? page->changes.at(0).subject : page.error().text);
        });
    };
    for (int i = 0; i < 32; ++i)
        ask();
    CHECK(answers.empty());
    ask();
    const std::string refusal = "too many history requests are in progress: try again shortly";
    CHECK(answers == std::vector<std::string>{refusal});
    // Writes are still accepted.
    world.await_write();
    world.record(event("b"));
    world.write();
    while (answers.size() < 33)
        world.posts.run_one();
    CHECK(std::ranges::count(answers, "a") == 32);
    CHECK(subjects(world.ask()->changes) == std::vector<Bytes>{"a", "b"});
}

TEST_CASE("Journal: stores nothing and fails reads immediately if it is not open") {
    World world("");
    const auto refusal = [&] {
        std::string text;
        world.journaling->read(history::Query{}, [&](const Result<history::Page>& page) {
            text = page ? "" : page.error().text;
        });
        return text;
    };
    world.record(event("a"));
    world.journaling->flush(world.clock.now());
    CHECK(world.journaling->recorded() == 0);
    CHECK(refusal() == "the history is closed: this agent is shutting down");
    world.open();
    world.journaling->finish();
    CHECK(refusal() == "the history is closed: this agent is shutting down");
    world.journaling->finish();
    CHECK(world.errors.empty());
}

TEST_CASE("Journal: after a restart, reconciles members once and writes only differences") {
    const TempDir directory;
    {
        World before(directory.path);
        before.open();
        before.record(of_member(Kind::MemberJoin, MemberState::Alive, "n1"));
        before.record(of_member(Kind::MemberJoin, MemberState::Alive, "n2"));
        before.journaling->finish();
    }
    World world(directory.path);
    world.open();
    world.view = {{"n1", standing(MemberState::Alive)}, {"n2", standing(MemberState::Failed)}};
    world.journaling->reconcile_at(world.clock.now() + 10s);
    CHECK(world.journaling->next_deadline() == world.clock.now() + 10s);
    world.pass(10s - 1ns);
    CHECK(world.view_reads == 0);
    CHECK(world.journaling->lacks_member_news());
    world.pass(1ns);
    CHECK_FALSE(world.journaling->lacks_member_news());
    CHECK(world.view_reads == 1);
    CHECK(world.journaling->next_deadline() == world.clock.now() + journal::Journal::write_timeout);
    world.await_write();
    const std::vector<Change> all = world.all();
    REQUIRE(subjects(all) == std::vector<Bytes>{"n1", "n2", "n2"});
    CHECK(all[2].kind == Kind::MemberFailed);
    CHECK(all[2].cause == history::cause_restart);
    CHECK(all[2].from == MemberState::Alive);
}

TEST_CASE("Journal: shutdown writes all pending changes, including a failed batch") {
    const TempDir directory;
    const std::string later = directory.file("later");
    World world(later);
    world.open();
    world.record(event("a"));
    world.write();
    world.record(event("b"));
    SECTION("the final write succeeds") {
        std::filesystem::create_directory(later);
        world.journaling->finish();
        CHECK(world.errors.size() == 1);
        world.journaling.reset();
        CHECK(subjects(written_in(later)) == std::vector<Bytes>{"a", "b"});
    }
    SECTION("the final write fails and the loss is logged") {
        world.journaling->finish();
        REQUIRE(world.errors.size() == 2);
        CHECK_THAT(world.errors[1],
                   StartsWith("the last changes were not saved to the history: cannot write " +
                              later + "/journal.db: "));
    }
}

TEST_CASE("Journal: shutdown writes a pending gap") {
    const TempDir directory;
    World world(directory.path);
    world.open();
    for (std::size_t i = 0; i < journal::Journal::max_pending_changes + 3; ++i)
        world.record(event("e"));
    world.journaling->finish();
    world.journaling.reset();
    const auto opened = journal::JournalDb::open(directory.file("journal.db"), {});
    REQUIRE(opened);
    const auto page = opened->db->read(from(journal::Journal::max_pending_changes));
    REQUIRE(page);
    REQUIRE(subjects(page->changes) == std::vector<Bytes>{"e", ""});
    CHECK(page->changes[1].kind == Kind::Gap);
    CHECK(page->changes[1].number == 3);
}

TEST_CASE("Journal: sets aside, reports and replaces a corrupt file") {
    const TempDir directory;
    std::ofstream(directory.file("journal.db")) << std::string(5000, 'x');
    World world(directory.path);
    world.open();
    REQUIRE(world.errors.size() == 1);
    CHECK_THAT(world.errors[0], StartsWith(directory.file("journal.db") + " is damaged (") &&
                                    EndsWith("; starting with an empty history"));
    CHECK(directory.count("journal.db.damaged-") == 1);
    world.record(event("a"));
    world.write();
    CHECK(subjects(world.all()) == std::vector<Bytes>{"a"});
}

TEST_CASE("Journal: corruption at runtime starts a new file with the current members") {
    const TempDir directory;
    {
        World before(directory.path);
        before.open();
        before.record(of_member(Kind::MemberJoin, MemberState::Alive, "n1"));
        before.write();
        before.source.now += 24h * 60;
        before.record(event("b"));
        before.journaling->finish();
    }
    sqlite3* raw = nullptr;
    REQUIRE(sqlite3_open(directory.file("journal.db").c_str(), &raw) == SQLITE_OK);
    CHECK(sqlite3_exec(raw, "UPDATE checkpoints SET view = x'ff'", nullptr, nullptr, nullptr) ==
          SQLITE_OK);
    sqlite3_close(raw);

    World world(directory.path);
    world.view = {{"n1", standing(MemberState::Alive)}, {"n2", standing(MemberState::Alive)}};
    world.source.now += 24h * 62;  // triggers pruning, which reads the view
    world.open();
    world.record(event("a"));
    world.write();
    REQUIRE(world.errors.size() == 1);
    CHECK_THAT(world.errors[0],
               StartsWith(directory.file("journal.db") + " is damaged (it contains invalid") &&
                   Contains("; a new file will be created"));
    CHECK(directory.count("journal.db.damaged-") == 1);
    world.pass(1s);
    world.await_write();
    world.await_write();  // the members are written automatically
    CHECK(subjects(world.all()) == std::vector<Bytes>{"a", "n1", "n2"});
    CHECK(world.view_reads == 1);
}
