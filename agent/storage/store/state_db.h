// StateDb stores the agent's Snapshot (agent/core/node/snapshot.h) in the SQLite file state.db.
//
//     self         one row: name, address, incarnation, whether it left, clocks, coordinate
//     live_tags    key, value
//     members      one row per member, with its last state
//
// The schema version is PRAGMA user_version. An older schema is migrated in one transaction, and a
// newer one is rejected without changes. A damaged file is renamed and reported, so it cannot cause
// a crash loop. A full or read-only disk only prevents saving.
//
// Commits are not synced individually (WAL, synchronous=NORMAL). Killing the process loses none,
// but a power failure may lose those since the last sync().
//
// Thread safety: one connection, to be used by one thread at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "agent/core/node/snapshot.h"
#include "swim/base/result.h"

namespace muster::store {

struct DbFault;

class StateDb {
public:
    struct Opened;

    // Opens or creates `path` and reads the snapshot. `wall_offset` converts stored times (wall
    // time in ns = TimePoint + offset). Returns an error only if a newer musterd wrote the file.
    static Result<Opened> open(const std::string& path, std::int64_t wall_offset);
    ~StateDb();

    // Applies `delta` in one transaction, reopening the file if needed. On error nothing is
    // applied, and only a full delta makes the file complete again.
    Result<void> save(const SnapshotDelta& delta);
    // Makes all commits survive a power failure. REQUIRES: the last save() succeeded.
    Result<void> sync();
    // See Database::copy().
    Result<Bytes> copy();
    // Returns true if save() has set the file aside since the last call.
    bool take_loss() { return std::exchange(was_set_aside_, false); }

private:
    struct Connection;

    explicit StateDb(std::string path);
    std::optional<DbFault> write(const SnapshotDelta& delta);

    const std::string path_;
    std::unique_ptr<Connection> connection_;  // null if not open; save() reopens it
    bool was_set_aside_ = false;
};

struct StateDb::Opened {
    std::unique_ptr<StateDb> db;
    Snapshot snapshot;                  // empty if nothing was saved
    std::vector<std::string> warnings;  // what was lost, and why
    std::optional<Error> failure;       // set if the file is not writable now
};

}  // namespace muster::store
