// Tests which writes are synced to disk, by counting the syncs in SQLite's VFS.
#include <sqlite3.h>

#include <catch2/catch.hpp>
#include <map>

#include "tests/support/temp_dir.h"
#include "tests/unit/journal/outbox_steps.h"

namespace muster::journal {

namespace {

int syncs = 0;
sqlite3_vfs* base = nullptr;
const sqlite3_io_methods* real_methods = nullptr;
// A database and its log sync alike, but only the database's methods release its lock on closing.
std::map<const sqlite3_io_methods*, sqlite3_io_methods> counting_methods;

int count_sync(sqlite3_file* file, int flags) {
    ++syncs;
    return real_methods->xSync(file, flags);
}

int open_counted(sqlite3_vfs* /*vfs*/, const char* name, sqlite3_file* file, int flags,
                 int* out_flags) {
    const int code = base->xOpen(base, name, file, flags, out_flags);
    if (code == SQLITE_OK) {
        real_methods = file->pMethods;
        sqlite3_io_methods& methods = counting_methods[real_methods] = *real_methods;
        methods.xSync = &count_sync;
        file->pMethods = &methods;
    }
    return code;
}

// Installs the counting VFS as the default for the object's lifetime.
struct CountedSyncs {
    CountedSyncs() : vfs(*sqlite3_vfs_find(nullptr)) {
        base = sqlite3_vfs_find(nullptr);
        vfs.zName = "counted";
        vfs.xOpen = &open_counted;
        REQUIRE(sqlite3_vfs_register(&vfs, /*makeDflt=*/1) == SQLITE_OK);
    }
    ~CountedSyncs() {
        sqlite3_vfs_unregister(&vfs);
        sqlite3_vfs_register(base, /*makeDflt=*/1);
    }
    CountedSyncs(const CountedSyncs&) = delete;
    CountedSyncs& operator=(const CountedSyncs&) = delete;
    sqlite3_vfs vfs;
};

}  // namespace

TEST_CASE("JournalDb: syncs exactly the writes that consumers can observe") {
    const CountedSyncs counted;
    const TempDir directory;
    const auto db = open(directory.file("journal.db"));
    const auto to = routes({all_to("a", 1)});
    const auto syncs_of = [&](const Batch& batch) {
        const int before = syncs;
        append(*db, batch);
        return syncs - before;
    };
    // Changes are synced even without hooks, because watchers can see them.
    CHECK(syncs_of(batch(nullptr, {event("x")})) > 0);
    CHECK(syncs_of(batch(routes({}), {event("x")})) > 0);
    CHECK(syncs_of(batch(to, {event("x")})) > 0);
    CHECK(syncs_of(batch(to, {event("x")})) > 0);
    Batch tells = batch(to, {});
    tells.resync = {"a"};
    CHECK(syncs_of(tells) > 0);
    // Outcomes need no sync. Losing one only makes the hook run again.
    Batch done = batch(to, {});
    done.outcomes = {outcome("a", 3, history::DeliveryOutcome::Type::Done)};
    CHECK(syncs_of(done) == 0);
    Batch whole = batch(to, {});
    whole.full_view = Batch::FullView{{{"n2", {}}}, "restart", 40, 40};
    CHECK(syncs_of(whole) > 0);
}

}  // namespace muster::journal
