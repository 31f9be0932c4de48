// The tables `service_state` and `service_checks` of state.db, which hold Snapshot::checks and
// Snapshot::service_counter.
//
// They are not part of the schema version. A release that lacks the tables leaves stale rows, but
// raises the incarnation, which invalidates them.
#pragma once

#include "agent/core/node/snapshot.h"
#include "agent/storage/store/sqlite.h"

namespace muster::store {

// Both return false on a database error. Invalid rows are skipped.
// REQUIRES: `snapshot.incarnation` is set.
bool read_services(Database& db, Snapshot& snapshot);
bool write_services(Database& db, const Snapshot& snapshot);

}  // namespace muster::store
