// Tests when the Journal defers a change, and what ends the deferral.
#include <catch2/catch.hpp>

#include "agent/storage/journal/journal_db.h"
#include "tests/support/temp_dir.h"
#include "tests/unit/journal/journal_world.h"

using namespace muster;
using namespace std::chrono_literals;
using journal::Journal;

namespace {

// A journal in which only changes with the subject "awaited" have a consumer.
struct DeferringWorld : test::World {
    explicit DeferringWorld(const std::string& path = "") : World(path) {
        open();
        journaling->defer_unless(
            [](const history::Change& change) { return change.subject == "awaited"; });
    }
    void add(const Bytes& subject, history::Kind kind = history::Kind::UserEvent) {
        history::Change change;
        change.kind = kind;
        change.subject = subject;
        change.to = history::MemberState::Alive;
        record(std::move(change));
        journaling->flush(clock.now());
    }
};

}  // namespace

TEST_CASE("Journal: changes that nothing awaits are written together after the deferral") {
    DeferringWorld world;
    const TimePoint first = world.clock.now();
    world.add("a");
    world.pass(Journal::max_deferral - 1ms);
    world.add("n2", history::Kind::MemberUpdate);
    CHECK(world.journaling->is_idle());
    CHECK(world.journaling->next_deadline() == first + Journal::max_deferral);
    world.pass(1ms);
    world.await_write();
    CHECK(world.journaling->newest() == 2);
    CHECK(world.writes == 1);
    CHECK(world.journaling->next_deadline() == never);
}

TEST_CASE("Journal: urgent work is written at once, after the deferred changes") {
    DeferringWorld world;
    world.add("a");
    REQUIRE(world.journaling->is_idle());
    const auto written = [&]() -> std::uint64_t {
        if (world.journaling->is_idle())
            return 0;
        world.await_write();
        return world.journaling->newest();
    };
    SECTION("an awaited change") {
        world.add("awaited");
        CHECK(written() == 2);
    }
    SECTION("a change of membership") {
        world.add("n2", history::Kind::MemberJoin);
        CHECK(written() == 2);
    }
    SECTION("too many changes") {
        for (std::size_t i = 0; i < Journal::max_deferred_changes; ++i)
            world.add("b");
        CHECK(written() == Journal::max_deferred_changes + 1);
    }
    SECTION("expedite()") {
        world.journaling->expedite();
        world.journaling->flush(world.clock.now());
        CHECK(written() == 1);
    }
    CHECK(world.all().front().subject == "a");
}

TEST_CASE("Journal: a deferrable change does not postpone an awaited one") {
    DeferringWorld world;
    world.add("awaited");
    world.add("awaited");  // queued behind the first write
    world.add("b");
    world.await_write();
    REQUIRE_FALSE(world.journaling->is_idle());
    world.await_write();
    CHECK(world.journaling->newest() == 3);
}

TEST_CASE("Journal: a user event that the final write fails to save remains unwritten") {
    const TempDir directory;
    const bool is_writable = GENERATE(true, false);
    DeferringWorld world(is_writable ? directory.path : directory.file("missing"));
    world.add("a");
    world.journaling->finish();
    CHECK((world.journaling->earliest_unwritten_ltime() == cluster::max_lamport_time) ==
          is_writable);
}

TEST_CASE("Journal: a read sees the deferred changes") {
    DeferringWorld world;
    world.add("a");
    CHECK(world.all().size() == 1);
}

TEST_CASE("Journal: a change during a read is not deferred, because a watch may be starting") {
    DeferringWorld world;
    world.journaling->read(history::Query{}, [](const Result<history::Page>&) {});
    world.add("a");
    CHECK_FALSE(world.journaling->is_idle());
}

TEST_CASE("Journal: a hook's new filter does not apply to changes that were deferred before it") {
    DeferringWorld world;
    std::size_t deliveries = 0;
    world.journaling->on_put(
        [&](const history::AppendResult& put) { deliveries += put.deliveries.size(); });
    const auto set_hook = [&](bool matches) {
        world.journaling->set_routes(std::make_shared<history::HookRoutes>(history::HookRoutes{
            {"hook", 10, [matches](const history::Change&) { return matches; }}}));
        world.write();
    };
    set_hook(false);
    world.add("a");
    set_hook(true);
    CHECK(world.journaling->newest() == 1);
    CHECK(deliveries == 0);
}

TEST_CASE("Journal: shutdown writes the deferred changes") {
    const TempDir directory;
    {
        DeferringWorld world(directory.path);
        world.add("a");
        world.journaling->finish();
    }
    const auto opened = journal::JournalDb::open(directory.file("journal.db"), {});
    REQUIRE(opened);
    CHECK(opened->db->read({})->changes.size() == 1);
}
