// Reads what a view of the past has besides its members, and relates the changes after a restart to
// the previous run. Functions return false on failure. Internal to JournalDb.
#pragma once

#include "agent/features/history/change.h"
#include "agent/features/history/query.h"
#include "agent/features/history/retention.h"
#include "agent/storage/store/sqlite.h"

namespace muster::journal {

// Removes the cause "restart" from an event about the leader or the quorum, unless the event
// repeats the last such one. Ignores other changes.
bool check_repetition(store::Database& db, history::Change& change);
// If `change` is this agent's join at its start, removes the new leader from it, unless its last
// leave has named a successor. An agent that has left may lead for a moment only because it is
// alone, and no row would record the end of that. Ignores other changes.
bool check_returning_leader(store::Database& db, history::Change& change);
// If `change` is the failure of the previous run's leader, which happened while the agent was down,
// names the new leader in it, as LeaderTracker::annotate() would have. Ignores other changes.
bool name_successor(store::Database& db, history::Change& change);
// Completes `past`, which has the members after change `past.seq`.
bool complete_past(store::Database& db, const history::Extent& retained,
                   const history::PointInTime& when, history::PastSnapshot& past);

}  // namespace muster::journal
