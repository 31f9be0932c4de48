// The table of state.db that holds Snapshot::roster. It is outside the versioned schema, so older
// releases still open the file. The row is ignored after one of them has run.
#pragma once

#include "agent/core/node/snapshot.h"
#include "agent/storage/store/sqlite.h"

namespace muster::store {

// These return false on failure. REQUIRES: `snapshot.incarnation` is set.
bool read_roster(Database& db, Snapshot& snapshot);
bool write_roster(Database& db, const Snapshot& snapshot);

}  // namespace muster::store
