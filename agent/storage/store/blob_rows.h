// The tables of state.db that hold Snapshot::roster and Snapshot::seeds. They are outside the
// versioned schema. A row is ignored if a release that lacks the table has written the file since.
#pragma once

#include "agent/core/node/snapshot.h"
#include "agent/storage/store/sqlite.h"

namespace muster::store {

// These return false on failure. REQUIRES: `snapshot.incarnation` is set.
bool read_blobs(Database& db, Snapshot& snapshot);
bool write_blobs(Database& db, const Snapshot& snapshot);

}  // namespace muster::store
