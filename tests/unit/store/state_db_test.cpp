// Tests state.db on a real disk: round trips, corruption and write failures.
#include "agent/storage/store/state_db.h"

#include <sqlite3.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <set>

#include "tests/support/skip.h"
#include "tests/support/temp_dir.h"
#include "tests/unit/store/full_disk.h"

namespace muster::store {
namespace {

using namespace std::chrono_literals;
using cluster::SavedMember;
using cluster::Status;

constexpr std::int64_t offset = 1'700'000'000'000'000'000;

Endpoint endpoint(unsigned i) {
    const char ip[4] = {10, 0, 0, static_cast<char>(i)};
    return *Endpoint::from_bytes({ip, 4}, 7946);
}

SavedMember member(const Bytes& name, Status status, unsigned i) {
    return {name,   endpoint(i), "\xff\x80",     {1, 5, 2, 2, 5, 5},
            status, 17,          4'000'000'000U, TimePoint(1234567ns)};
}

SnapshotDelta everything() {
    SnapshotDelta change;
    change.full = true;
    change.wall_offset = offset;
    change.state.name = "n1";
    change.state.advertise = endpoint(1).mapped();
    change.state.incarnation = 4'294'967'295U;
    change.state.clocks = {1, std::uint64_t{1} << 63U, ~std::uint64_t{0} - 1};
    change.state.events = cluster::SavedEvents{9, 2, 3, 4, {{2, ~std::uint64_t{0}}, {8, 1}}};
    change.state.coordinate = cluster::Coordinate{{1, 2, 3, 4, 5, 6, 7, 8}, 0.5, -0.25, 0.125};
    change.state.live_tags = {{"role", "web"}, {"", "\0\xff"}, {"empty", ""}};
    change.state.members = {member("alive", Status::Alive, 2), member("left", Status::Left, 3),
                            member("failed \x1b\xff", Status::Failed, 4),
                            member("leaving", Status::Leaving, 5)};
    return change;
}

StateDb::Opened open(const TempDir& directory) {
    Result<StateDb::Opened> opened = StateDb::open(directory.file("state.db"), offset);
    INFO((opened ? "" : opened.error().text));
    REQUIRE(opened);
    return *std::move(opened);
}

void save(StateDb& db, const SnapshotDelta& change) {
    const Result<void> result = db.save(change);
    INFO((result ? "" : result.error().text));
    REQUIRE(result);
}

void check_same(Snapshot read, Snapshot written) {
    const auto by_name = [](const SavedMember& a, const SavedMember& b) { return a.name < b.name; };
    std::ranges::sort(read.members, by_name);
    std::ranges::sort(written.members, by_name);
    CHECK(read.name == written.name);
    CHECK(read.advertise == written.advertise);
    CHECK(read.incarnation == written.incarnation);
    CHECK(read.left == written.left);
    CHECK(read.clocks == written.clocks);
    CHECK(read.events == written.events);
    CHECK(read.coordinate == written.coordinate);
    CHECK(read.live_tags == written.live_tags);
    CHECK(read.members == written.members);
}

void run_sql(const std::string& path, const std::string& sql) {
    sqlite3* db = nullptr;
    REQUIRE(sqlite3_open(path.c_str(), &db) == SQLITE_OK);
    char* error = nullptr;
    sqlite3_exec(db, sql.c_str(), nullptr, nullptr, &error);
    CHECK_THAT(std::string(error != nullptr ? error : ""), Catch::Equals(""));
    sqlite3_close(db);
}

TEST_CASE("StateDb: saved checks are read back unless they are invalid or outdated") {
    const TempDir directory;
    SnapshotDelta change = everything();
    change.state.service_counter = 255;
    change.state.checks = services::SavedState{"boot",
                                               TimePoint(9s),
                                               {{.tag = {{"web", "a"}, 80, true, 3},
                                                 .check = services::CheckKind::Ttl,
                                                 .uid = 0U,
                                                 .declared = true,
                                                 .checked_at = TimePoint(5s),
                                                 .output = "\xff",
                                                 .series = {3, TimePoint(2s), TimePoint(1s), true}},
                                                {.tag = {{"db"}, 1},
                                                 .check = services::CheckKind::Attached,
                                                 .check_id = "a",
                                                 .pid = 7,
                                                 .description = {{"z", "a"}, {{"k", ""}}}}},
                                               {{"web", "a"}, {"gone"}}};
    save(*open(directory).db, change);
    save(*open(directory).db, change);
    CHECK(open(directory).snapshot.checks == change.state.checks);
    CHECK(open(directory).snapshot.service_counter == 255);

    run_sql(directory.file("state.db"), "UPDATE service_checks SET kind = 'x' WHERE declared");
    CHECK(open(directory).snapshot.checks.value().instances.size() == 1);
    // An older version has run in between.
    run_sql(directory.file("state.db"), "UPDATE self SET incarnation = 1");
    CHECK_FALSE(open(directory).snapshot.checks);
}

TEST_CASE("StateDb: a new file has an empty snapshot") {
    const TempDir directory;
    const StateDb::Opened opened = open(directory);
    CHECK(opened.snapshot.empty());
    CHECK(opened.warnings.empty());
    CHECK_FALSE(opened.failure);
}

TEST_CASE("StateDb: restores the exact snapshot after an unclean exit") {
    const TempDir directory;
    const SnapshotDelta change = everything();
    save(*open(directory).db, change);
    check_same(open(directory).snapshot, change.state);
}

TEST_CASE("StateDb: seen events that are missing, stale or malformed are ignored") {
    const TempDir directory;
    save(*open(directory).db, everything());
    // An older version has no such table, or advances the clock without updating it.
    run_sql(directory.file("state.db"),
            GENERATE("DROP TABLE seen_events", "UPDATE self SET event_time = 7",
                     "UPDATE seen_events SET data = x'01'"));
    {
        const StateDb::Opened opened = open(directory);
        CHECK(opened.warnings.empty());
        CHECK(opened.snapshot.name == "n1");
        CHECK_FALSE(opened.snapshot.events);
        save(*opened.db, everything());
    }
    check_same(open(directory).snapshot, everything().state);
}

TEST_CASE("StateDb: stores wall clock times and converts them after a reboot") {
    const TempDir directory;
    save(*open(directory).db, everything());
    const Result<StateDb::Opened> later =
        StateDb::open(directory.file("state.db"), offset + 1'000'000'000);
    REQUIRE(later);
    REQUIRE(later->snapshot.members.size() == 4);
    CHECK(later->snapshot.members[0].since == TimePoint(1234567ns - 1s));
}

TEST_CASE("StateDb: a delta keeps other members, and a full snapshot removes them") {
    const TempDir directory;
    SnapshotDelta change = everything();
    StateDb::Opened opened = open(directory);
    save(*opened.db, change);
    change.full = GENERATE(false, true);
    change.state.left = true;
    change.state.live_tags = {{"role", "db"}};
    change.state.members = {member("alive", Status::Failed, 9), member("new", Status::Alive, 10)};
    change.forgotten = {"left", "never heard of"};
    save(*opened.db, change);
    opened.db.reset();
    const Snapshot memory = open(directory).snapshot;
    CHECK(memory.left);
    CHECK(memory.live_tags == change.state.live_tags);
    std::set<Bytes> names;
    for (const SavedMember& one : memory.members) {
        names.insert(one.name);
        if (one.name == "alive")
            CHECK(one == change.state.members[0]);
    }
    const std::set<Bytes> kept =
        change.full ? std::set<Bytes>{"alive", "new"}
                    : std::set<Bytes>{"alive", "new", "failed \x1b\xff", "leaving"};
    CHECK(names == kept);
}

TEST_CASE("StateDb: stores the drain state and its deadline") {
    const auto until = GENERATE(as<std::optional<TimePoint>>(), std::nullopt, never,
                                TimePoint(1234567ns), TimePoint(-5s));
    const TempDir directory;
    SnapshotDelta change = everything();
    change.state.drained_until = until;
    save(*open(directory).db, change);
    CHECK(open(directory).snapshot.drained_until == until);
}

TEST_CASE("StateDb: stores the time before which failures are settled") {
    const auto time = GENERATE(as<std::optional<TimePoint>>(), std::nullopt, TimePoint(1234567ns));
    const TempDir directory;
    SnapshotDelta change = everything();
    change.state.failures_settled_before = time;
    save(*open(directory).db, change);
    CHECK(open(directory).snapshot.failures_settled_before == time);
}

TEST_CASE("StateDb: migrates schema 1 as not drained") {
    const TempDir directory;
    const std::string path = directory.file("state.db");
    save(*open(directory).db, everything());
    run_sql(path, "ALTER TABLE self DROP COLUMN drained_until; PRAGMA user_version = 1;");
    StateDb::Opened opened = open(directory);
    CHECK(opened.warnings.empty());
    CHECK(opened.snapshot.name == "n1");
    CHECK(opened.snapshot.members.size() == 4);
    CHECK_FALSE(opened.snapshot.drained_until);
    SnapshotDelta change = everything();
    change.state.drained_until = never;
    save(*opened.db, change);
    opened.db.reset();
    CHECK(open(directory).snapshot.drained_until == never);
}

TEST_CASE("StateDb: rejects a newer schema without changing the file") {
    const TempDir directory;
    const std::string path = directory.file("state.db");
    run_sql(path, "CREATE TABLE t (x); PRAGMA user_version = 3;");
    const std::string before = file_content(path);
    const Result<StateDb::Opened> opened = StateDb::open(path, offset);
    REQUIRE_FALSE(opened);
    CHECK(opened.error().text ==
          "cannot use " + path +
              ": its schema is version 3, but this musterd supports up to version 2 (run the "
              "musterd version that wrote it, or use a different --data-dir)");
    CHECK(file_content(path) == before);
    CHECK(directory.count("state.db") == 1);
}

TEST_CASE("StateDb: only the owner can access the files") {
    const TempDir directory;
    const StateDb::Opened opened = open(directory);
    save(*opened.db, everything());
    for (const char* name : {"state.db", "state.db-wal"}) {
        CHECK(std::filesystem::status(directory.file(name)).permissions() ==
              (std::filesystem::perms::owner_read | std::filesystem::perms::owner_write));
    }
}

TEST_CASE("StateDb: sets aside, reports and replaces a corrupt file") {
    const TempDir directory;
    const std::string path = directory.file("state.db");
    SnapshotDelta change = everything();
    for (int i = 0; i < 500; ++i)
        change.state.members.push_back(member("m" + std::to_string(i), Status::Alive, 6));
    save(*open(directory).db, change);
    const std::string how = GENERATE("no database at all", "an empty header", "a page of noise",
                                     "cut short", "a table that is missing");
    CAPTURE(how);
    std::string bytes = file_content(path);
    REQUIRE(bytes.size() > 20000);
    if (how == "no database at all")
        bytes = "This is no database, it is a text that somebody has put here by mistake.";
    else if (how == "an empty header")
        bytes.replace(0, 100, 100, '\0');
    else if (how == "a page of noise")
        bytes.replace(8192, 4096, 4096, '\xa5');
    else if (how == "cut short")
        bytes.resize(bytes.size() / 2 + 100);
    if (how == "a table that is missing")
        run_sql(path, "PRAGMA journal_mode = DELETE; DROP TABLE live_tags;");
    else
        std::ofstream(path, std::ios::binary) << bytes;

    StateDb::Opened opened = open(directory);
    CHECK(opened.snapshot.empty());
    CHECK_FALSE(opened.failure);
    REQUIRE(opened.warnings.size() == 1);
    CHECK(opened.warnings[0].find(path + " is damaged (") == 0);
    CHECK(opened.warnings[0].contains("moved to " + path + ".damaged-"));
    CHECK(directory.count("state.db.damaged-") >= 1);
    // The new file works, and is not set aside again.
    save(*opened.db, everything());
    opened.db.reset();
    const StateDb::Opened again = open(directory);
    CHECK(again.warnings.empty());
    check_same(again.snapshot, everything().state);
}

TEST_CASE("StateDb: skips invalid rows and keeps the rest") {
    const TempDir directory;
    const std::string path = directory.file("state.db");
    save(*open(directory).db, everything());
    const std::string wrong =
        GENERATE("port = 70000", "port = -1", "ip = x'0a00'", "status = 'well'", "name = x''",
                 "incarnation = 4294967296", "incarnation = -1", "meta = zeroblob(513)",
                 "name = zeroblob(70000)");
    CAPTURE(wrong);
    run_sql(path, "UPDATE members SET " + wrong + " WHERE name = CAST('alive' AS BLOB);");
    const StateDb::Opened opened = open(directory);
    CHECK(opened.warnings.empty());
    CHECK(opened.snapshot.name == "n1");
    CHECK(opened.snapshot.members.size() == 3);
}

TEST_CASE("StateDb: extreme timestamps do not overflow") {
    const TempDir directory;
    save(*open(directory).db, everything());
    run_sql(directory.file("state.db"),
            "UPDATE members SET since = -9223372036854775807 - 1; "
            "UPDATE members SET since = 9223372036854775807 WHERE status = CAST('left' AS BLOB);");
    const Result<StateDb::Opened> opened = StateDb::open(directory.file("state.db"), -offset);
    REQUIRE(opened);
    CHECK(opened->snapshot.members.size() == 4);
}

TEST_CASE("StateDb: a full disk keeps earlier state, and the write can be retried") {
    const TempDir directory;
    StateDb::Opened opened = open(directory);
    save(*opened.db, everything());
    SnapshotDelta change = everything();
    for (int i = 0; i < 2000; ++i)
        change.state.members.push_back(member("m" + std::to_string(i), Status::Alive, 6));
    {
        const FullDisk full(50'000);
        const Result<void> result = opened.db->save(change);
        REQUIRE(!result);
        CHECK(result.error().text.find("cannot write " + directory.file("state.db") + ": ") == 0);
        CHECK(directory.count("state.db.damaged-") == 0);
        CHECK_FALSE(opened.db->save(change));
    }
    save(*opened.db, change);
    opened.db.reset();
    check_same(open(directory).snapshot, change.state);
}

TEST_CASE("StateDb: sets aside a file that is corrupt when reopened") {
    const TempDir directory;
    const std::string path = directory.file("state.db");
    StateDb::Opened opened = open(directory);
    save(*opened.db, everything());
    {
        const FullDisk full(0);
        REQUIRE_FALSE(opened.db->save(everything()));
    }
    for (const char* log : {"state.db-wal", "state.db-shm"})
        std::filesystem::remove(directory.file(log));
    std::ofstream(path, std::ios::binary) << "This is no database.";
    const Result<void> result = opened.db->save(everything());
    REQUIRE(!result);
    CHECK(result.error().text.find(path + " is damaged (") == 0);
    CHECK(directory.count("state.db.damaged-") == 1);
    save(*opened.db, everything());
    opened.db.reset();
    check_same(open(directory).snapshot, everything().state);
}

TEST_CASE("StateDb: restores the snapshot on a full disk") {
    const TempDir directory;
    const TempDir restarted;
    const SnapshotDelta change = everything();
    {
        const StateDb::Opened opened = open(directory);
        save(*opened.db, change);
        // On a full disk no checkpoint is possible, so the commits are only in the log.
        for (const char* name : {"state.db", "state.db-wal"})
            std::filesystem::copy_file(directory.file(name), restarted.file(name));
    }
    const FullDisk full;
    check_same(open(restarted).snapshot, change.state);
}

TEST_CASE("StateDb: failing to create the file does not prevent startup") {
    const TempDir directory;
    StateDb::Opened opened = [&] {
        const FullDisk full(0);
        return open(directory);
    }();
    REQUIRE(opened.failure);
    CHECK(opened.failure->text.find("cannot write " + directory.file("state.db") + ": ") == 0);
    CHECK(opened.snapshot.empty());
    CHECK(opened.warnings.empty());
    save(*opened.db, everything());
    opened.db.reset();
    check_same(open(directory).snapshot, everything().state);
}

TEST_CASE("StateDb: restores the snapshot from a read-only file") {
    if (geteuid() == 0)
        return muster::test::skip("root ignores file permissions");
    const TempDir directory;
    save(*open(directory).db, everything());
    std::filesystem::permissions(directory.file("state.db"), std::filesystem::perms::owner_read);
    std::filesystem::permissions(
        directory.path, std::filesystem::perms::owner_read | std::filesystem::perms::owner_exec);
    const StateDb::Opened opened = open(directory);
    CHECK(opened.failure);
    check_same(opened.snapshot, everything().state);
}

}  // namespace
}  // namespace muster::store
