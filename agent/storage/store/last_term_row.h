// The table `last_term` of state.db, which stores Snapshot::last_term. It is created on first use,
// outside the schema's version.
#pragma once

#include "agent/core/node/snapshot.h"
#include "agent/storage/store/sqlite.h"

namespace muster::store {

// Both return false on a database error.
bool read_last_term(Database& db, Snapshot& snapshot);
bool write_last_term(Database& db, const Snapshot& snapshot);

}  // namespace muster::store
