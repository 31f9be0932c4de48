// The table `majority` of state.db, which stores Snapshot::failures_settled_before. It is created
// on first use, outside the schema's version.
#pragma once

#include <cstdint>

#include "agent/core/node/snapshot.h"
#include "agent/storage/store/sqlite.h"

namespace muster::store {

// Both return false on a database error.
bool read_majority(Database& db, std::int64_t wall_offset, Snapshot& snapshot);
bool write_majority(Database& db, const SnapshotDelta& delta);

}  // namespace muster::store
