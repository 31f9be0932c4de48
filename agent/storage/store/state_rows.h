// The schema of state.db, and the conversion between its rows and a Snapshot. Internal to StateDb.
#pragma once

#include <cstdint>
#include <optional>

#include "agent/core/node/snapshot.h"
#include "agent/storage/store/sqlite.h"

namespace muster::store {

inline constexpr int state_version = 2;

// Migrates the schema from `version` (0 for an empty file) to state_version in one transaction.
std::optional<DbFault> migrate(Database& db, int version);

// Reads the snapshot. The file is not trusted, so invalid rows are skipped.
std::optional<DbFault> read_snapshot(Database& db, std::int64_t wall_offset, Snapshot& snapshot);

// Applies `delta` in one transaction.
std::optional<DbFault> write_delta(Database& db, const SnapshotDelta& delta);

}  // namespace muster::store
