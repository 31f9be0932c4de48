// Reads and writes the table `seen_events` of state.db, which has Snapshot::events.
//
// The table is not part of the schema version. Older versions ignore it and do not update it, so
// its row counts only if it has the same `event_time` as the table `self`.
#pragma once

#include "agent/core/node/snapshot.h"
#include "agent/storage/store/sqlite.h"

namespace muster::store {

// These return false on failure; see Database::fault().

// Sets `snapshot.events`, unless the row is missing, stale or malformed.
// REQUIRES: `snapshot.clocks` has been read.
bool read_seen_events(Database& db, Snapshot& snapshot);
// Creates the table if needed. REQUIRES: a transaction is open.
bool write_seen_events(Database& db, const Snapshot& snapshot);

}  // namespace muster::store
