// The table `registrations` of state.db, which stores Snapshot::registrations. It is created on
// first use, outside the schema's version.
#pragma once

#include "agent/core/node/snapshot.h"
#include "agent/storage/store/sqlite.h"

namespace muster::store {

// Both return false on a database error.
bool read_registrations(Database& db, Snapshot& snapshot);
bool write_registrations(Database& db, const Snapshot& snapshot);

}  // namespace muster::store
