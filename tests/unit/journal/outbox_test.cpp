// Tests the outbox, which stores pending hook deliveries in the journal.
#include "agent/features/history/outbox.h"

#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>

#include "agent/storage/journal/hook_rows.h"
#include "tests/support/temp_dir.h"
#include "tests/unit/journal/outbox_steps.h"
#include "tests/unit/store/full_disk.h"

namespace muster::journal {

using What = history::DeliveryOutcome::Type;
using Catch::Matchers::StartsWith;
using history::Change;
using history::Kind;

namespace {

// A journal on disk or in memory. Both must behave the same.
struct TestJournal {
    explicit TestJournal(bool on_disk, const history::Retention& a_keep = {})
        : path(on_disk ? directory.file("journal.db") : ""), keep(a_keep), db(open(path, keep)) {}
    // Closes and reopens the journal if it is on disk.
    void restart() {
        if (path.empty())
            return;
        db.reset();
        db = open(path, keep);
    }

    const TempDir directory;
    const std::string path;
    const history::Retention keep;
    std::unique_ptr<JournalDb> db;
};

std::vector<std::uint64_t> numbers(const std::vector<Change>& changes) {
    std::vector<std::uint64_t> all;
    all.reserve(changes.size());
    for (const Change& change : changes)
        all.push_back(change.seq);
    return all;
}

// Appends 1,000 later changes, so that the existing ones are pruned.
void pass_time(JournalDb& db) {
    for (std::int64_t at = 1000; at < 2000; at += 50)
        append(db, batch(nullptr, std::vector<Change>(50, event("new", at))));
}

}  // namespace

TEST_CASE("Outbox: each change creates a delivery for every matching hook") {
    TestJournal journal(GENERATE(false, true));
    const auto to = routes({all_to("every"), joins_to("joins")});
    const history::AppendResult first =
        append(*journal.db, batch(to, {join("n1", 10), event("deploy", 20)}));
    CHECK(words(first.deliveries) == Words{"every:1:0", "joins:1:0", "every:2:0"});
    CHECK(first.overflows.empty());
    CHECK(first.deliveries[1].kind == Kind::MemberJoin);
    CHECK(first.deliveries[1].subject == "n1");
    CHECK(first.deliveries[1].event_ns == 10);
    CHECK(first.deliveries[1].next_ns == 0);
    // A redundant change creates no delivery. Differences found in a full view do.
    CHECK(append(*journal.db, batch(to, {join("n1", 30)})).deliveries.empty());
    Batch whole = batch(to, {});
    whole.full_view = Batch::FullView{{{"n2", {}}}, "restart", 40, 40};
    CHECK(words(append(*journal.db, whole).deliveries) ==
          Words{"every:3:0", "every:4:0", "every:5:0", "joins:5:0"});
    // Without hooks there are no deliveries.
    CHECK(append(*journal.db, batch(nullptr, {event("deploy")})).deliveries.empty());
    CHECK(append(*journal.db, batch(routes({}), {event("deploy")})).deliveries.empty());
    journal.restart();
    const auto all = there(journal.db->waiting());
    CHECK(words(all) == Words{"every:1:0", "joins:1:0", "every:2:0", "every:3:0", "every:4:0",
                              "every:5:0", "joins:5:0"});
    CHECK(all[2].kind == Kind::UserEvent);
    CHECK(all[2].subject == "deploy");
    CHECK(all[2].event_ns == 20);
    const auto changes = there(journal.db->changes({6, 2, 2, 99, 1}));
    CHECK(numbers(changes) == std::vector<std::uint64_t>{1, 2, 6});
    CHECK(changes[1].payload == "of deploy");
}

TEST_CASE("Outbox: outcomes remove or reschedule deliveries, and are idempotent") {
    TestJournal journal(GENERATE(false, true));
    const auto to = routes({all_to("a"), all_to("b")});
    append(*journal.db, batch(to, {event("x"), event("y")}));
    history::DeliveryOutcome again = outcome("a", 2, What::Retry);
    again.attempts = 3;
    again.next_ns = 77;
    for (int twice = 0; twice < 2; ++twice) {
        const history::AppendResult put =
            append(*journal.db, concluding({outcome("a", 1, What::Done), again}));
        CHECK(put.deliveries.empty());
        CHECK(waiting(*journal.db) == Words{"b:1:0", "a:2:3", "b:2:0"});
        journal.restart();
    }
    CHECK(there(journal.db->waiting())[1].next_ns == 77);
    // Outcomes for unknown deliveries are ignored.
    append(*journal.db, concluding({outcome("nobody", 1, What::Done), outcome("a", 9, What::Dead),
                                    outcome("a", 1, What::Retry), outcome("b", 1, What::Replayed),
                                    outcome("b", 9, What::Dropped)}));
    CHECK(waiting(*journal.db) == Words{"b:1:0", "a:2:3", "b:2:0"});
    CHECK(dead(*journal.db).empty());
}

TEST_CASE("Outbox: a dead letter keeps its error and can be replayed or dropped") {
    TestJournal journal(GENERATE(false, true));
    append(*journal.db, batch(routes({all_to("a"), all_to("b")}), {event("x", 5), event("y", 6)}));
    history::DeliveryOutcome dies = outcome("a", 1, What::Dead, 1000);
    dies.attempts = 6;
    dies.status = 3;
    dies.why = "exit status 3";
    dies.output = Bytes("no\0such\xff", 8);
    for (int twice = 0; twice < 2; ++twice)
        append(*journal.db, concluding({dies, outcome("b", 2, What::Dead, 900)}));
    journal.restart();
    CHECK(waiting(*journal.db) == Words{"b:1:0", "a:2:0"});
    CHECK(dead(*journal.db) == Words{"a:1:6", "b:2:0"});
    const auto letters = there(journal.db->dead("a"));
    REQUIRE(letters.size() == 1);
    CHECK(letters[0].status == 3);
    CHECK(letters[0].why == "exit status 3");
    CHECK(letters[0].output == dies.output);
    CHECK(letters[0].at_ns == 1000);
    CHECK(letters[0].delivery.subject == "x");
    CHECK(letters[0].delivery.event_ns == 5);
    CHECK(there(journal.db->dead("c")).empty());

    const history::AppendResult put =
        append(*journal.db, concluding({outcome("a", 1, What::Replayed)}));
    REQUIRE(words(put.deliveries) == Words{"a:1:0"});
    CHECK(put.deliveries[0].subject == "x");
    CHECK(put.deliveries[0].event_ns == 5);
    CHECK(append(*journal.db, concluding({outcome("a", 1, What::Replayed)})).deliveries.empty());
    append(*journal.db,
           concluding({outcome("b", 2, What::Dropped), outcome("b", 1, What::Dropped)}));
    journal.restart();
    CHECK(waiting(*journal.db) == Words{"a:1:0", "a:2:0"});
    CHECK(dead(*journal.db).empty());
}

TEST_CASE("Outbox: evicts a hook's oldest dead letters at the limit") {
    TestJournal journal(GENERATE(false, true));
    constexpr std::size_t too_many = history::max_dead_letters + 5;
    std::vector<Change> changes(too_many, event("x"));
    append(*journal.db, batch(routes({all_to("a"), all_to("b")}), std::move(changes)));
    std::vector<history::DeliveryOutcome> outcomes{outcome("b", 1, What::Dead, 1)};
    // The clock is set back before the last outcome. Letters dated in the future are evicted first.
    for (std::uint64_t seq = 1; seq <= too_many; ++seq)
        outcomes.push_back(outcome("a", seq, What::Dead, seq == too_many ? 1 : 1000));
    append(*journal.db, concluding(std::move(outcomes)));
    journal.restart();
    const auto letters = there(journal.db->dead("a"));
    REQUIRE(letters.size() == history::max_dead_letters);
    CHECK(letters.front().delivery.seq == 6);
    CHECK(letters.back().delivery.seq == too_many);
    CHECK(there(journal.db->dead("b")).size() == 1);
    CHECK(waiting(*journal.db).size() == too_many - 1);
}

TEST_CASE("Outbox: only a hook's latest 100 dead letters keep their output") {
    TestJournal journal(GENERATE(false, true));
    constexpr std::size_t count = history::max_outputs + 20;
    std::vector<Change> changes(count, event("x"));
    append(*journal.db, batch(routes({all_to("a"), all_to("b")}), std::move(changes)));
    std::vector<history::DeliveryOutcome> outcomes;
    for (std::uint64_t seq = 1; seq <= count; ++seq) {
        history::DeliveryOutcome dead = outcome("a", seq, What::Dead, 1000);
        dead.output = "it failed";
        outcomes.push_back(std::move(dead));
    }
    outcomes.push_back(outcomes.front());
    outcomes.back().hook = "b";
    append(*journal.db, concluding(std::move(outcomes)));
    journal.restart();
    for (const history::DeadLetter& letter : there(journal.db->dead("a")))
        CHECK(letter.output == (letter.delivery.seq <= 20 ? "" : "it failed"));
    CHECK(there(journal.db->dead("b")).front().output == "it failed");
}

TEST_CASE("Outbox: an overflow is counted and reported to that hook as one gap") {
    TestJournal journal(GENERATE(false, true));
    const auto to = routes({all_to("small", 3), all_to("big")});
    const history::AppendResult put =
        append(*journal.db, batch(to, std::vector<Change>(5, event("x"))));
    CHECK(put.deliveries.size() == 8);
    CHECK(words(put.overflows) == Words{"small:2"});
    journal.restart();
    CHECK(words(there(journal.db->overflows())) == Words{"small:2"});
    // Each append that overflows reports the running total.
    CHECK(words(append(*journal.db, batch(to, {event("x")})).overflows) == Words{"small:3"});
    CHECK(append(*journal.db, batch(to, {})).overflows.empty());
    // An outcome frees space for a change in the same batch.
    Batch room = batch(to, {event("y")});
    room.outcomes = {outcome("small", 1, What::Done)};
    CHECK(words(append(*journal.db, room).deliveries) == Words{"small:7:0", "big:7:0"});

    // The gap includes losses from the same append, and is queued even though the queue is full.
    Batch tells = batch(to, {event("z")});
    tells.resync = {"small", "big"};
    tells.wall_ns = 70;
    tells.clock_ns = 80;
    const history::AppendResult told = append(*journal.db, tells);
    CHECK(words(told.deliveries) == Words{"big:8:0", "small:9:0"});
    CHECK(words(told.overflows) == Words{"small:0"});
    journal.restart();
    CHECK(there(journal.db->overflows()).empty());
    const Change gap = there(journal.db->changes({9})).at(0);
    CHECK(gap.kind == Kind::Gap);
    CHECK(gap.subject == "small");
    CHECK(gap.number == 4);
    CHECK(gap.wall_ns == 70);
    CHECK(gap.clock_ns == 80);
    CHECK(there(journal.db->read({})).newest == 9);
    // Resync after another loss, and then with nothing lost.
    CHECK(words(append(*journal.db, tells).deliveries) == Words{"big:10:0", "small:11:0"});
    CHECK(there(journal.db->changes({11})).at(0).number == 1);
    Batch idle;
    idle.resync = {"small", "nobody"};
    CHECK(append(*journal.db, idle).deliveries.empty());
    CHECK(there(journal.db->extent()).newest == 11);
}

TEST_CASE("Outbox: dead letters free queue space, and replays may exceed the limit") {
    TestJournal journal(true);
    const auto to = routes({all_to("a", 2)});
    append(*journal.db, batch(to, {event("x"), event("x")}));
    Batch dies = batch(to, {event("x"), event("x")});
    dies.outcomes = {outcome("a", 1, What::Dead)};
    CHECK(words(append(*journal.db, dies).overflows) == Words{"a:1"});
    append(*journal.db, concluding({outcome("a", 1, What::Replayed)}));
    CHECK(waiting(*journal.db) == Words{"a:1:0", "a:2:0", "a:3:0"});
    Batch done = batch(to, {event("x")});
    done.outcomes = {outcome("a", 2, What::Dropped)};
    CHECK(words(append(*journal.db, done).overflows) == Words{"a:2"});
    journal.restart();
    done.outcomes = {outcome("a", 3, What::Done)};
    CHECK(words(append(*journal.db, done).deliveries) == Words{"a:6:0"});
}

TEST_CASE("Outbox: keeps a pruned change while a delivery refers to it") {
    TestJournal journal(GENERATE(false, true),
                        {.keep = std::chrono::nanoseconds(100), .max_size = 64ULL << 20U});
    append(*journal.db, batch(routes({all_to("a"), all_to("b")}),
                              {event("old", 1), event("dead", 2), event("done", 3)}));
    append(*journal.db, concluding({outcome("a", 2, What::Dead), outcome("b", 2, What::Done),
                                    outcome("a", 3, What::Done), outcome("b", 3, What::Done)}));
    pass_time(*journal.db);
    journal.restart();
    const history::Page kept = there(journal.db->read({}));
    CHECK(kept.oldest > 3);
    CHECK(kept.changes.front().seq == kept.oldest);
    CHECK(there(journal.db->extent()).oldest == kept.oldest);
    history::Query member;
    member.member = "old";
    CHECK(there(journal.db->read(member)).changes.empty());
    const std::vector<std::uint64_t> some{1, 2, 3, 4, 1000};
    const auto held = there(journal.db->changes(some));
    REQUIRE(numbers(held) == std::vector<std::uint64_t>{1, 2, 1000});
    CHECK(held[0].payload == "of old");
    CHECK(held[0].wall_ns == 1);

    append(*journal.db, concluding({outcome("a", 1, What::Done)}));
    CHECK(numbers(there(journal.db->changes(some))) == std::vector<std::uint64_t>{1, 2, 1000});
    append(*journal.db, concluding({outcome("b", 1, What::Dead)}));
    CHECK(numbers(there(journal.db->changes(some))) == std::vector<std::uint64_t>{1, 2, 1000});
    append(*journal.db, concluding({outcome("b", 1, What::Replayed)}));
    append(*journal.db, concluding({outcome("b", 1, What::Done)}));
    CHECK(numbers(there(journal.db->changes(some))) == std::vector<std::uint64_t>{2, 1000});
    append(*journal.db, concluding({outcome("a", 2, What::Dropped)}));
    CHECK(numbers(there(journal.db->changes(some))) == std::vector<std::uint64_t>{1000});
}

TEST_CASE("Outbox: a removed hook's letters keep their changes until they expire") {
    TestJournal journal(GENERATE(false, true),
                        {.keep = std::chrono::nanoseconds(100), .max_size = 64ULL << 20U});
    const auto before =
        routes({all_to("stays"), all_to("waits"), all_to("died"), all_to("lost", 0)});
    append(*journal.db, batch(before, {event("old", 1), event("older", 2)}));
    append(*journal.db, concluding({outcome("died", 1, What::Dead), outcome("died", 2, What::Done),
                                    outcome("stays", 2, What::Done)}));
    pass_time(*journal.db);
    CHECK(there(journal.db->changes({1, 2})).size() == 2);
    Batch now = batch(routes({all_to("stays")}), {event("x", 2000)});
    append(*journal.db, now);
    CHECK(waiting(*journal.db) == Words{"stays:1:0", "waits:1:0", "waits:2:0", "stays:1003:0"});
    now.prune_hooks = true;
    append(*journal.db, now);
    journal.restart();
    CHECK(waiting(*journal.db) == Words{"stays:1:0", "stays:1003:0", "stays:1004:0"});
    CHECK(dead(*journal.db) == Words{"died:1:0", "waits:1:0", "waits:2:0"});
    CHECK(there(journal.db->overflows()).empty());
    CHECK(there(journal.db->changes({1, 2})).size() == 2);

    // A start or a reload does not begin the time again.
    now.changes.clear();
    now.wall_ns = Duration(history::removed_letters_lifetime).count() - 1;
    append(*journal.db, now);
    CHECK(dead(*journal.db).size() == 3);
    now.wall_ns += 2;
    now.prune_hooks = false;
    append(*journal.db, now);
    CHECK(dead(*journal.db).empty());
    CHECK(journal.db->dead_letters().empty());
    CHECK(numbers(there(journal.db->changes({1, 2}))) == std::vector<std::uint64_t>{1});
}

TEST_CASE("Outbox: the letters of a hook that returns neither run nor expire") {
    TestJournal journal(GENERATE(false, true));
    Batch with = batch(routes({all_to("h")}), {event("done"), event("running"), event("queued")});
    append(*journal.db, with);
    Batch without = batch(routes({}), {});
    without.prune_hooks = with.prune_hooks = true;
    without.outcomes = {outcome("h", 1, What::Done),
                        {.hook = "h", .seq = 2, .type = What::Retry, .attempts = 1}};
    append(*journal.db, without);
    const std::vector<history::DeadLetter> letters = there(journal.db->dead("h"));
    REQUIRE(words(letters) == Words{"h:2:1", "h:3:0"});
    CHECK_THAT(letters[0].why, Catch::Contains("may have succeeded"));
    CHECK(letters[1].why == "the hook was removed");

    with.changes.clear();
    CHECK(append(*journal.db, with).deliveries.empty());
    journal.restart();
    with.wall_ns = without.wall_ns = 2 * Duration(history::removed_letters_lifetime).count();
    append(*journal.db, with);
    CHECK(waiting(*journal.db).empty());
    append(*journal.db, without);  // the time begins again
    CHECK(dead(*journal.db).size() == 2);
}

TEST_CASE("Outbox: a long queue outlasts its hook, and the hook's next dead letter") {
    TestJournal journal(false);
    constexpr std::size_t count = history::max_letters_from_queue;
    const auto to = routes({all_to("h")});
    append(*journal.db, batch(to, std::vector<Change>(count + 1, event("x"))));
    Batch without = batch(routes({}), {});
    without.prune_hooks = true;
    append(*journal.db, without);
    CHECK(dead(*journal.db).front() == "h:2:0");
    append(*journal.db, batch(to, {event("y")}));
    append(*journal.db, concluding({outcome("h", count + 2, What::Dead)}));
    CHECK(dead(*journal.db).size() == count);
    CHECK(journal.db->dead_letters().at("h") == count);
}

TEST_CASE("Outbox: the names of former hooks outlast their letters, up to a limit") {
    TestJournal journal(true);
    CHECK(there(journal.db->hook_names()).empty());
    Batch next = batch(routes({all_to("first")}), {});
    next.prune_hooks = true;
    append(*journal.db, next);
    journal.restart();
    history::HookRoutes many;
    for (std::int64_t i = 0; i < max_removed_hooks; ++i)
        many.push_back(all_to(std::to_string(i)));
    next.routes = routes(many);
    append(*journal.db, next);
    next.wall_ns = Duration(std::chrono::years(5)).count();
    append(*journal.db, next);
    CHECK(there(journal.db->hook_names()).contains("first"));
    next.routes = routes({});
    append(*journal.db, next);
    CHECK_FALSE(there(journal.db->hook_names()).contains("first"));
    CHECK(there(journal.db->hook_names()).size() == many.size());
}

TEST_CASE("Outbox: appends a large burst in one batch") {
    TestJournal journal(GENERATE(false, true));
    std::vector<Change> changes(10'000, event("x"));
    const auto to = routes({all_to("a"), all_to("b", 9'000), all_to("c")});
    const history::AppendResult put = append(*journal.db, batch(to, std::move(changes)));
    CHECK(put.deliveries.size() == 29'000);
    CHECK(words(put.overflows) == Words{"b:1000"});
    CHECK(there(journal.db->waiting()).size() == 29'000);
}

TEST_CASE("Outbox: a full disk rolls back changes, deliveries and outcomes together") {
    TestJournal journal(true);
    const auto to = routes({all_to("a", 2)});
    append(*journal.db, batch(to, {event("x"), event("y"), event("z")}));
    Batch next = batch(to, {event("more")});
    next.outcomes = {outcome("a", 1, What::Done), outcome("a", 2, What::Dead)};
    next.resync = {"a"};
    {
        const store::FullDisk full;
        const Result<history::AppendResult> put = journal.db->append(next);
        REQUIRE_FALSE(put);
        CHECK_THAT(put.error().text, StartsWith("cannot write " + journal.path + ": "));
        CHECK(waiting(*journal.db) == Words{"a:1:0", "a:2:0"});
    }
    append(*journal.db, batch(nullptr, {}));
    CHECK(waiting(*journal.db) == Words{"a:1:0", "a:2:0"});
    CHECK(dead(*journal.db).empty());
    CHECK(words(there(journal.db->overflows())) == Words{"a:1"});
    CHECK(there(journal.db->extent()).newest == 3);
    CHECK(words(append(*journal.db, next).deliveries) == Words{"a:4:0", "a:5:0"});
    CHECK(dead(*journal.db) == Words{"a:2:0"});
    CHECK(there(journal.db->overflows()).empty());
}

TEST_CASE("JournalDb: each journal has a unique, stable id") {
    TestJournal one(true);
    const TestJournal other(GENERATE(false, true));
    const std::string id = one.db->id();
    CHECK(id.size() == 32);
    CHECK(id.find_first_not_of("0123456789abcdef") == std::string::npos);
    CHECK(id != other.db->id());
    append(*one.db, batch(nullptr, {event("x")}));
    one.restart();
    CHECK(one.db->id() == id);
}

TEST_CASE("JournalDb: sequence numbers continue after a corrupt file is replaced") {
    TestJournal journal(true);
    const auto to = routes({all_to("a")});
    append(*journal.db, batch(to, {join("n1"), event("x")}));
    const std::string id = journal.db->id();
    {
        const store::FullDisk full;
        REQUIRE_FALSE(journal.db->append(batch(to, {event("y")})));
    }
    // Replace the database file.
    std::filesystem::remove(journal.path + "-wal");
    std::ofstream(journal.path + "-other") << std::string(5000, 'x');
    std::filesystem::rename(journal.path + "-other", journal.path);
    const Result<history::AppendResult> put = journal.db->append(batch(to, {event("y")}));
    REQUIRE_FALSE(put);
    CHECK_THAT(put.error().text,
               StartsWith(journal.path + " is damaged (file is not a database): moved to "));
    Batch next = batch(to, {event("y")});
    next.outcomes = {outcome("a", 1, What::Done), outcome("a", 2, What::Dead)};
    CHECK(words(append(*journal.db, next).deliveries) == Words{"a:3:0"});
    CHECK(journal.db->id().size() == 32);
    CHECK(journal.db->id() != id);
    journal.restart();
    CHECK(waiting(*journal.db) == Words{"a:3:0"});
    const history::Page page = there(journal.db->read({}));
    CHECK(page.oldest == 3);
    CHECK(page.newest == 3);
    CHECK(there(journal.db->view_at({.seq = 2})).members.empty());
    CHECK_FALSE(journal.db->view_at({.seq = 1})->unavailable_reason.empty());
    CHECK_FALSE(journal.db->view_at({.seq = {}, .wall_ns = -1})->unavailable_reason.empty());
}

}  // namespace muster::journal
