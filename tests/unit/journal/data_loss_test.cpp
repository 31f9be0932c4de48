// Lost changes are reported, and their idempotency keys are not reused. A transient fault loses
// nothing.
#include <filesystem>

#include "tests/support/temp_dir.h"
#include "tests/unit/journal/journal_world.h"
#include "tests/unit/journal/outbox_steps.h"
#include "tests/unit/store/failing_read.h"
#include "tests/unit/store/full_disk.h"

namespace muster::journal {

namespace {

// Leaves in `directory` the files of a killed agent. Change 1 is in the database and change 2 only
// in the log. Both have a delivery. Returns the journal's id.
std::string leave_crashed_journal(const TempDir& directory) {
    const TempDir running;
    append(*open(running.file("journal.db")), batch(routes({all_to("a")}), {event("x")}));
    const auto db = open(running.file("journal.db"));
    append(*db, batch(routes({all_to("a")}), {event("y")}));
    std::filesystem::copy(running.path, directory.path);
    return db->id();
}

}  // namespace

TEST_CASE("JournalDb: one failed read at startup or in a write loses nothing") {
    const TempDir original;
    const std::string id = leave_crashed_journal(original);
    for (int nth = 1;; ++nth) {
        CAPTURE(nth);
        REQUIRE(nth < 1000);
        const TempDir directory;
        std::filesystem::copy(original.path, directory.path);
        const store::FailingRead failing(nth);
        const Result<JournalDb::Opened> opened = JournalDb::open(directory.file("journal.db"), {});
        REQUIRE(opened);
        CHECK(opened->warnings.empty());
        JournalDb& db = *opened->db;
        const Batch next = batch(routes({all_to("a")}), {event("z")});
        if (!db.append(next))
            append(db, next);
        const bool has_failed = store::FailingRead::has_failed();
        store::FailingRead::arm(0);
        CHECK(db.take_losses().empty());
        CHECK(db.id() == id);
        CHECK(waiting(db) == Words{"a:1:0", "a:2:0", "a:3:0"});
        if (!has_failed)
            break;
    }
}

TEST_CASE("JournalDb: a journal that lost changes reports it once and gets a new id") {
    const TempDir directory;
    const std::string path = directory.file("journal.db");
    const std::string old_id = leave_crashed_journal(directory);
    const std::string fault = GENERATE("was rolled back", "is empty", "is missing");
    std::filesystem::remove(path + "-wal");
    if (fault == "is empty")
        std::filesystem::resize_file(path, 0);
    if (fault == "is missing")
        std::filesystem::remove(path);
    std::string id;
    {
        const Result<JournalDb::Opened> opened = JournalDb::open(path, {});
        REQUIRE(opened->warnings.size() == 1);
        CHECK_THAT(opened->warnings[0], Catch::StartsWith(path + " " + fault));
        CHECK(waiting(*opened->db) == (fault == "was rolled back" ? Words{"a:1:0"} : Words{}));
        id = opened->db->id();
        CHECK(id != old_id);
        append(*opened->db, batch(nullptr, {event("z")}));
    }
    const Result<JournalDb::Opened> again = JournalDb::open(path, {});
    CHECK(again->warnings.empty());
    CHECK(again->db->id() == id);
}

TEST_CASE("JournalDb: lowering the size limit frees disk space and keeps pending deliveries") {
    const TempDir directory;
    const std::string path = directory.file("journal.db");
    history::Change large = event("large");
    large.payload = Bytes(4000, 'x');
    {
        const auto db = open(path);
        append(*db, batch(routes({all_to("a")}), {event("pending")}));
        append(*db, batch(nullptr, std::vector<history::Change>(1000, large)));
    }
    const history::Retention lowered{.max_size = 1U << 20U};
    REQUIRE(std::filesystem::file_size(path) > 3 * lowered.max_size);
    const auto db = open(path, lowered);
    CHECK(std::filesystem::file_size(path) + std::filesystem::file_size(path + "-wal") <=
          lowered.max_size);
    CHECK(there(db->extent()).oldest < 900);
    CHECK(there(db->changes({1, 1001})).size() == 2);
    CHECK(waiting(*db) == Words{"a:1:0"});
}

TEST_CASE("Journal: a resync after a loss waits until the member list has settled") {
    test::World world("");
    world.open();
    Journal& journal = *world.journaling;
    Words resynced;
    journal.on_put([&](const history::AppendResult& put) {
        for (const history::Delivery& delivery : put.deliveries)
            resynced.push_back(delivery.hook);
    });
    journal.set_routes(routes({joins_to("a"), joins_to("b")}));
    journal.reconcile_at(world.clock.now() + std::chrono::seconds(10));
    journal.resync_after_loss("a");
    journal.resync_after_loss("removed");
    world.write();
    CHECK(resynced.empty());
    world.pass(std::chrono::seconds(10));
    world.await_write();
    CHECK(resynced == Words{"a"});
}

TEST_CASE("Journal: when_written reports the result of the write") {
    const TempDir directory;
    test::World world(directory.path);
    world.open();
    Words results;
    const auto write = [&] {
        world.record(event("x"));
        world.journaling->when_written([&](const Result<void>& outcome) {
            results.push_back(outcome ? "" : outcome.error().text);
        });
        world.await_write();
    };
    write();
    {
        const store::FullDisk full;
        write();
    }
    REQUIRE(results.size() == 2);
    CHECK(results[0].empty());
    CHECK_THAT(results[1], Catch::StartsWith("cannot write "));
}

}  // namespace muster::journal
