// Lost state is reported, and a transient fault loses none.
#include <filesystem>
#include <fstream>

#include "agent/storage/store/election_store.h"
#include "agent/storage/store/loss_log.h"
#include "agent/storage/store/sqlite.h"
#include "agent/storage/store/state_db.h"
#include "agent/storage/store/state_rows.h"
#include "agent/storage/store/store.h"
#include "agent/storage/store/write_throttle.h"
#include "tests/support/temp_dir.h"
#include "tests/unit/store/failing_read.h"
#include "tests/unit/store/full_disk.h"

namespace muster::store {

namespace {

// Leaves in `directory` the files of an agent "n1" that was killed: all commits are in the log.
void leave_crashed_state(const TempDir& directory) {
    const TempDir running;
    const Result<StateDb::Opened> opened = StateDb::open(running.file("state.db"), 0);
    SnapshotDelta delta;
    delta.full = true;
    delta.state.name = "n1";
    delta.state.advertise = *Endpoint::parse("10.0.0.1:7946", 0);
    REQUIRE(opened->db->save(delta));
    for (const char* name : {"state.db", "state.db-wal"})
        std::filesystem::copy_file(running.file(name), directory.file(name));
}

// Opens election.state as at a start, optionally writes it, and returns the reported loss.
std::string election_loss(const TempDir& directory, bool candidate, bool writes = false) {
    ElectionStore store([](const std::function<void()>&) {}, {});
    REQUIRE(store.open(directory.path, "n1", candidate));
    if (writes) {
        election::HardState state;
        state.name = "n1";
        state.id = election::VoterId{7};
        election::Write write;
        write.slot = election::encode_slot(state, 1);
        store.write(std::move(write));
        store.finish();
    }
    return store.loss();
}

}  // namespace

TEST_CASE("StateDb: one failed read at startup loses nothing") {
    for (int nth = 1;; ++nth) {
        CAPTURE(nth);
        REQUIRE(nth < 1000);
        const TempDir directory;
        leave_crashed_state(directory);
        const FailingRead failing(nth);
        const Result<StateDb::Opened> opened = StateDb::open(directory.file("state.db"), 0);
        REQUIRE(opened);
        CHECK(opened->warnings.empty());
        CHECK(opened->snapshot.name == "n1");
        if (!FailingRead::has_failed())
            break;
    }
}

TEST_CASE("Database: a read-only connection sees the commits in the log and leaves it alone") {
    const TempDir directory;
    leave_crashed_state(directory);
    const auto log_size = std::filesystem::file_size(directory.file("state.db-wal"));
    {
        Database db;
        Snapshot snapshot;
        REQUIRE_FALSE(db.open(directory.file("state.db"), Database::Mode::Read));
        REQUIRE_FALSE(read_snapshot(db, 0, snapshot));
        CHECK(snapshot.name == "n1");
    }
    CHECK(std::filesystem::file_size(directory.file("state.db-wal")) == log_size);
    CHECK(directory.count("state.db") == 2);
}

TEST_CASE("Store: an empty or missing state.db is not a first start") {
    const TempDir directory;
    leave_crashed_state(directory);
    std::ofstream(directory.file("journal.db")).close();
    const std::string fault = GENERATE("truncated", "log deleted", "deleted");
    CAPTURE(fault);
    if (fault == "truncated")
        std::filesystem::resize_file(directory.file("state.db"), 0);
    else
        std::filesystem::remove(directory.file("state.db-wal"));
    if (fault == "deleted")
        std::filesystem::remove(directory.file("state.db"));
    const auto warnings = [&] { return Store::open(directory.path, 0, {})->warnings; };
    const std::vector<std::string> first = warnings();
    REQUIRE(first.size() == 1);
    CHECK_THAT(first[0], Catch::Contains(fault == "deleted" ? "is missing" : "is empty"));
    CHECK(warnings().empty());
}

TEST_CASE("ElectionStore: lost state is reported once") {
    const TempDir directory;
    const std::string path = directory.file("election.state");
    CHECK(election_loss(directory, /*candidate=*/true).empty());
    CHECK(election_loss(directory, /*candidate=*/true, /*writes=*/true).empty());
    const bool candidate = GENERATE(true, false);
    CHECK(election_loss(directory, candidate).empty());
    const std::string fault = GENERATE("truncated", "zeroed", "deleted");
    CAPTURE(candidate, fault);
    std::filesystem::resize_file(path, 0);
    if (fault == "zeroed")
        std::filesystem::resize_file(path, 2 * election::slot_size);
    if (fault == "deleted")
        std::filesystem::remove(path);
    CHECK_THAT(election_loss(directory, candidate), Catch::StartsWith(path + " is "));
    CHECK(election_loss(directory, candidate).empty());
}

TEST_CASE("LossLog: losses survive restarts until the file is removed") {
    const TempDir directory;
    {
        LossLog log;
        log.open(directory.path);
        CHECK(log.entries().empty());
        log.record("first");
    }
    LossLog log;
    log.open(directory.path);
    log.record("second");
    log.flush();
    CHECK(log.entries() == std::vector<std::string>{"first", "second"});
    std::filesystem::remove(log.path());
    CHECK(log.entries().size() == 2);
    log.removal_check()();
    CHECK(log.entries().empty());
    log.record("third");
    log.flush();
    std::filesystem::remove(log.path());
    log.record("fourth");  // before any check has noticed the removal
    log.flush();
    log.removal_check()();
    CHECK(log.entries() == std::vector<std::string>{"fourth"});
    for (std::size_t i = 0; i < LossLog::max_entries; ++i) {
        log.flush();
        log.record("later");
    }
    CHECK(log.entries() == std::vector<std::string>(LossLog::max_entries, "later"));
}

TEST_CASE("LossLog: a loss that cannot be saved is still reported") {
    const TempDir directory;
    LossLog log;
    SECTION("until exit, if the file cannot be created") {
        log.open(directory.file("absent"));
        log.record("lost");
        log.flush();
        log.removal_check()();
        CHECK(log.entries() == std::vector<std::string>{"lost"});
    }
    SECTION("after a restart, if the disk is full") {
        {
            const FullDisk full(0);
            LossLog earlier;
            earlier.open(directory.path);
            earlier.record("lost");
        }
        log.open(directory.path);
        CHECK(log.entries().size() == 1);
    }
}

TEST_CASE("WriteThrottle: an expedited write skips the interval and the backoff once") {
    const TimePoint start{std::chrono::seconds(100)};
    WriteThrottle throttle;
    throttle.on_start(start);
    throttle.expedite(start);
    CHECK(throttle.due() == never);
    GENERATE(true, false) ? throttle.on_success(start) : throttle.on_failure(start);
    CHECK(throttle.due() == start);
    throttle.on_start(start);
    throttle.on_failure(start);
    CHECK(throttle.due() > start);
    throttle.expedite(start);
    CHECK(throttle.due() == start);
}

}  // namespace muster::store
