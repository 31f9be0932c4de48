// The tables of state.db that hold Snapshot::roster and Snapshot::seeds. They are outside the
// versioned schema, so older releases still open the file. A row is ignored after one has run.
#pragma once

#include "agent/core/node/snapshot.h"
#include "agent/storage/store/sqlite.h"

namespace muster::store {

// These return false on failure. REQUIRES: `snapshot.incarnation` is set.
bool read_blobs(Database& db, Snapshot& snapshot);
bool write_blobs(Database& db, const Snapshot& snapshot);

}  // namespace muster::store
