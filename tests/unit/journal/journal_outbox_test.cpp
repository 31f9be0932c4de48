// Tests the Journal's interface for hooks: deliveries, outcomes and reserved read capacity.
#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>
#include <future>

#include "agent/storage/journal/journal.h"
#include "agent/storage/journal/journal_db.h"
#include "tests/support/temp_dir.h"
#include "tests/unit/journal/journal_world.h"
#include "tests/unit/journal/outbox_steps.h"
#include "tests/unit/store/full_disk.h"

using namespace muster;
using namespace std::chrono_literals;
using Catch::Matchers::StartsWith;
using history::Change;
using history::DeliveryOutcome;
using history::Kind;
using store::FullDisk;

namespace {

Change event(const std::string& name) {
    Change change;
    change.kind = Kind::UserEvent;
    change.subject = name;
    return change;
}

std::shared_ptr<const history::HookRoutes> routes(const std::vector<std::string>& hooks,
                                                  std::size_t queue = 100) {
    auto all = std::make_shared<history::HookRoutes>();
    for (const std::string& hook : hooks)
        all->push_back({hook, queue, [](const Change&) { return true; }});
    return all;
}

using Words = std::vector<std::string>;

Words hook_and_seq(const std::vector<history::Delivery>& deliveries) {
    Words all;
    for (const history::Delivery& each : deliveries)
        all.push_back(each.hook + ":" + std::to_string(each.seq));
    return all;
}

struct Hooks : test::World {
    explicit Hooks(const std::string& its_directory, bool opens = true)
        : test::World(its_directory) {
        journaling->on_put([this](const history::AppendResult& put) { puts.push_back(put); });
        if (opens)
            open();
    }
    // Runs posted callbacks until the response arrives.
    template <class Answer>
    Answer answer(const std::function<void(journal::Journal::Callback<Answer>)>& question) {
        std::optional<Result<Answer>> found;
        question([&](const Result<Answer>& answer) { found.emplace(answer); });
        while (!found)
            posts.run_one();
        INFO((*found ? "" : found->error().text));
        REQUIRE(*found);
        return **found;
    }
    Words waiting() {
        return hook_and_seq(answer<std::vector<history::Delivery>>(
            [this](auto done) { journaling->waiting(std::move(done)); }));
    }
    Words dead(const std::string& hook = "") {
        std::vector<history::Delivery> deliveries;
        for (const auto& letter : answer<std::vector<history::DeadLetter>>(
                 [&](auto done) { journaling->dead(hook, std::move(done)); })) {
            deliveries.push_back(letter.delivery);
        }
        return hook_and_seq(deliveries);
    }
    std::uint64_t lost() {
        std::uint64_t all = 0;
        for (const auto& overflow : answer<std::vector<history::Overflow>>(
                 [this](auto done) { journaling->overflows(std::move(done)); })) {
            all += overflow.lost;
        }
        return all;
    }

    std::vector<history::AppendResult> puts;
};

// Returns the pending deliveries of a closed journal.
Words waiting_in(const std::string& directory) {
    const auto opened = journal::JournalDb::open(directory + "/journal.db", {});
    REQUIRE(opened);
    const auto all = opened->db->waiting();
    REQUIRE(all);
    return hook_and_seq(*all);
}

}  // namespace

TEST_CASE("Journal: publishes deliveries after the write, only for existing hooks") {
    Hooks hooks("");
    CHECK(hooks.journaling->journal_id().size() == 32);
    hooks.record(event("before"));
    hooks.write();
    REQUIRE(hooks.puts.size() == 1);
    CHECK(hooks.puts[0].deliveries.empty());
    hooks.journaling->set_routes(routes({"a", "b"}));
    hooks.record(event("x"));
    hooks.journaling->flush(hooks.clock.now());
    CHECK(hooks.puts.size() == 1);
    hooks.await_write();
    REQUIRE(hooks.puts.size() == 2);
    CHECK(hook_and_seq(hooks.puts[1].deliveries) == Words{"a:2", "b:2"});
    CHECK(hooks.waiting() == Words{"a:2", "b:2"});
    const auto changes = hooks.answer<std::vector<Change>>(
        [&](auto done) { hooks.journaling->changes({2, 7}, std::move(done)); });
    REQUIRE(changes.size() == 1);
    CHECK(changes[0].subject == "x");
}

TEST_CASE("Journal: a new hook does not receive changes that were already pending") {
    Hooks hooks("");
    hooks.journaling->set_routes(routes({"a"}));
    hooks.record(event("before"));
    hooks.source.now += 1s;
    hooks.journaling->set_routes(routes({"a", "b"}));
    hooks.record(event("after"));
    hooks.write();
    CHECK(hooks.waiting() == Words{"a:1", "a:2", "b:2"});
}

TEST_CASE("Journal: writes outcomes even without new changes") {
    Hooks hooks("");
    hooks.journaling->set_routes(routes({"a"}, 3));
    for (const char* const name : {"1", "2", "3", "4", "5"})
        hooks.record(event(name));
    hooks.write();
    CHECK(hooks.lost() == 2);
    hooks.journaling->record_outcome(journal::outcome("a", 1, DeliveryOutcome::Type::Done));
    hooks.journaling->record_outcome(journal::outcome("a", 2, DeliveryOutcome::Type::Dead));
    hooks.write();
    CHECK(hooks.waiting() == Words{"a:3"});
    CHECK(hooks.dead() == Words{"a:2"});
    CHECK(hooks.dead("b").empty());
    hooks.journaling->record_outcome(journal::outcome("a", 2, DeliveryOutcome::Type::Replayed));
    hooks.write();
    CHECK(hook_and_seq(hooks.puts.back().deliveries) == Words{"a:2"});

    hooks.source.now += 9s;
    const TimePoint then = hooks.clock.now();
    hooks.journaling->resync("a");
    hooks.journaling->resync("a");
    hooks.write();
    CHECK(hook_and_seq(hooks.puts.back().deliveries) == Words{"a:6"});
    CHECK(hooks.lost() == 0);
    const Change gap = hooks.all().back();
    CHECK(gap.kind == Kind::Gap);
    CHECK(gap.subject == "a");
    CHECK(gap.number == 2);
    CHECK(gap.clock_ns == then.time_since_epoch().count());
    CHECK(gap.wall_ns == hooks.clock.wall(then));
    // Nothing is left to write.
    const int writes = hooks.writes;
    hooks.journaling->flush(hooks.clock.now());
    CHECK(hooks.waiting().size() == 3);
    CHECK(hooks.writes == writes);
}

TEST_CASE("Journal: ends a removed hook's deliveries immediately") {
    Hooks hooks("");
    hooks.journaling->set_routes(routes({"a", "b"}));
    hooks.record(event("x"));
    hooks.write();
    hooks.journaling->set_routes(routes({"b", "c"}));
    hooks.write();
    CHECK(hooks.waiting() == Words{"b:1"});
    hooks.record(event("y"));
    hooks.write();
    CHECK(hooks.waiting() == Words{"b:1", "b:2", "c:2"});
}

TEST_CASE("Journal: a hook that is removed and re-added before a write starts empty") {
    Hooks hooks("");
    hooks.journaling->set_routes(routes({"a", "b"}));
    hooks.record(event("x"));
    hooks.write();
    hooks.journaling->set_routes(routes({"b"}));
    hooks.journaling->set_routes(routes({"a", "b"}));
    hooks.record(event("y"));
    hooks.write();
    CHECK(hooks.waiting() == Words{"b:1", "a:2", "b:2"});
}

TEST_CASE("Journal: a copy of another agent's journal gets new keys for its deliveries") {
    const TempDir directory;
    std::string before;
    {
        Hooks hooks(directory.path);
        hooks.journaling->set_routes(routes({"a"}));
        hooks.record(event("x"));
        hooks.write();
        before = hooks.journaling->journal_id();
    }
    std::string after;
    {
        Hooks hooks(directory.path);
        CHECK(hooks.journaling->journal_id() == before);
        hooks.journaling->assign_new_id();
        after = hooks.journaling->journal_id();
        CHECK(after.size() == 32);
        CHECK(after != before);
        CHECK(hooks.waiting() == Words{"a:1"});
    }
    CHECK(Hooks(directory.path).journaling->journal_id() == after);
}

TEST_CASE("Journal: accepts routes before it is opened") {
    const TempDir directory;
    {
        Hooks before(directory.path);
        before.journaling->set_routes(routes({"old", "a"}));
        before.record(event("x"));
        before.journaling->finish();
    }
    Hooks hooks(directory.path, /*opens=*/false);
    hooks.journaling->set_routes(routes({"a"}));
    CHECK(hooks.journaling->journal_id().empty());
    hooks.open();
    hooks.write();
    CHECK(hooks.waiting() == Words{"a:1"});
}

TEST_CASE("Journal: a full disk delays deliveries without losing them") {
    const TempDir directory;
    Hooks hooks(directory.path);
    hooks.journaling->set_routes(routes({"a"}));
    hooks.record(event("x"));
    hooks.write();
    REQUIRE(hooks.puts.size() == 1);
    {
        const FullDisk full;
        hooks.record(event("y"));
        hooks.journaling->record_outcome(journal::outcome("a", 1, DeliveryOutcome::Type::Dead));
        hooks.write();
        CHECK_FALSE(hooks.journaling->last_error().empty());
        // These go into the next batch. The failed batch is retried unchanged.
        hooks.journaling->record_outcome(journal::outcome("a", 1, DeliveryOutcome::Type::Replayed));
        hooks.journaling->set_routes(routes({"a", "b"}));
        hooks.record(event("z"));
        hooks.pass(1s);
        hooks.await_write();
        CHECK(hooks.puts.size() == 1);
    }
    hooks.pass(2s);
    hooks.await_write();
    REQUIRE(hooks.puts.size() == 2);
    CHECK(hook_and_seq(hooks.puts[1].deliveries) == Words{"a:2"});
    hooks.await_write();  // the next batch starts automatically
    REQUIRE(hooks.puts.size() == 3);
    CHECK(hook_and_seq(hooks.puts[2].deliveries) == Words{"a:1", "a:3", "b:3"});
    CHECK(hooks.dead().empty());
    CHECK(hooks.waiting() == Words{"a:1", "a:2", "a:3", "b:3"});
}

TEST_CASE("Journal: refilling a replaced journal does not redeliver known members") {
    const TempDir directory;
    Hooks hooks(directory.path);
    hooks.view = {{"n1", {}}, {"n2", {}}};
    hooks.journaling->set_routes(routes({"a"}));
    hooks.record(event("x"));
    hooks.write();
    {
        const FullDisk full;
        hooks.record(event("y"));
        hooks.write();
    }
    // Replace the database file.
    std::filesystem::remove(directory.file("journal.db-wal"));
    std::ofstream(directory.file("other")) << std::string(5000, 'x');
    std::filesystem::rename(directory.file("other"), directory.file("journal.db"));
    while (hooks.puts.size() < 3) {
        hooks.pass(3s);
        hooks.await_write();
    }
    CHECK(hook_and_seq(hooks.puts[1].deliveries) == Words{"a:2"});
    CHECK(hooks.puts[2].deliveries.empty());
    CHECK(hooks.all().size() == 3);
}

TEST_CASE("Journal: history reads and hook reads have separate limits") {
    Hooks hooks("");
    hooks.record(event("x"));
    hooks.journaling->flush(hooks.clock.now());
    int answers = 0;
    int refusals = 0;
    const auto count = [&](const auto& answer) { ++(answer ? answers : refusals); };
    for (int i = 0; i < 40; ++i)
        hooks.journaling->read(history::Query{}, count);
    hooks.journaling->dead("", count);  // counts as an operator's read
    CHECK(refusals == 9);
    for (int i = 0; i < 40; ++i)
        hooks.journaling->waiting(count);
    CHECK(refusals == 17);
    hooks.await_write();
    hooks.record(event("y"));
    hooks.write();
    while (answers < 64)
        hooks.posts.run_one();
    CHECK(hooks.all().size() == 2);
    CHECK(refusals == 17);
}

TEST_CASE("Journal: reads abandoned during a stall do not block writes") {
    Hooks hooks("");
    std::promise<void> disk;
    auto blocking = std::make_shared<history::HookRoutes>();
    blocking->push_back({"a", 100, [answers = disk.get_future().share()](const Change&) {
                             answers.wait();
                             return true;
                         }});
    hooks.journaling->set_routes(std::move(blocking));
    hooks.record(event("x"));
    hooks.journaling->flush(hooks.clock.now());
    int answers = 0;
    const auto count = [&](const auto&) { ++answers; };
    // The first read keeps the thread busy for a while after the write.
    hooks.journaling->changes(std::vector<std::uint64_t>(3'000'000, 1), count);
    for (int i = 0; i < 31; ++i)
        hooks.journaling->waiting(count);
    for (int i = 0; i < 32; ++i)
        hooks.journaling->read(history::Query{}, count);
    hooks.pass(journal::Journal::write_timeout);
    CHECK(answers == 32);
    disk.set_value();
    hooks.await_write();
    for (int i = 0; i < 3; ++i)
        hooks.journaling->read(history::Query{}, count);
    hooks.record(event("y"));
    hooks.journaling->flush(hooks.clock.now());
    while (answers < 67)
        hooks.posts.run_one();
    hooks.pass(1s);
    CHECK(hooks.all().size() == 2);
}

TEST_CASE("Journal: shutdown writes pending outcomes") {
    const TempDir directory;
    Hooks hooks(directory.path);
    hooks.journaling->set_routes(routes({"a"}));
    hooks.record(event("x"));
    hooks.write();
    SECTION("with a pending change") {
        hooks.record(event("y"));
        hooks.journaling->record_outcome(journal::outcome("a", 1, DeliveryOutcome::Type::Done));
        hooks.journaling->finish();
        hooks.journaling.reset();
        CHECK(waiting_in(directory.path) == Words{"a:2"});
    }
    SECTION("without a pending change") {
        hooks.journaling->record_outcome(journal::outcome("a", 1, DeliveryOutcome::Type::Done));
        hooks.journaling->finish();
        hooks.journaling->record_outcome(
            journal::outcome("a", 1, DeliveryOutcome::Type::Done));  // too late
        hooks.journaling.reset();
        CHECK(waiting_in(directory.path).empty());
    }
    CHECK(hooks.errors.empty());
}

TEST_CASE("Journal: shutdown completes, retries or reports a write in progress") {
    const TempDir directory;
    const std::string later = directory.file("later");
    Hooks hooks(later);
    REQUIRE(hooks.errors.size() == 1);  // there is no such directory
    hooks.journaling->set_routes(routes({"a"}));
    hooks.record(event("x"));
    const bool fails = GENERATE(false, true);
    if (!fails)
        std::filesystem::create_directory(later);
    hooks.journaling->flush(hooks.clock.now());
    hooks.posts.await_one();  // the write is done, but its callback has not run
    hooks.record(event("y"));
    SECTION("later changes are written after it") {
        std::filesystem::create_directory(later);
        hooks.journaling->finish();
        CHECK(hooks.errors.size() == 1);
    }
    if (fails) {
        SECTION("the retry fails") {
            hooks.journaling->finish();
            REQUIRE(hooks.errors.size() == 2);
            CHECK_THAT(hooks.errors[1],
                       StartsWith("the last changes were not saved to the history: cannot write " +
                                  later + "/journal.db: "));
            std::filesystem::create_directory(later);
            return;
        }
    }
    const int writes = hooks.writes;
    hooks.posts.run_one();  // the late callback reports nothing
    CHECK(hooks.writes == writes);
    CHECK(hooks.puts.empty());
    CHECK(hooks.errors.size() == 1);
    hooks.journaling->finish();
    hooks.journaling.reset();
    CHECK(waiting_in(later) == Words{"a:1", "a:2"});
}
