// Stores the leader notes (agent/features/history/leader_note.h), and reads what a view of the past
// has besides its members. Functions return false on failure. Internal to JournalDb.
//
// The table `leaders` is created by the first note. It is outside the versioned schema, so that
// older releases can still open the journal.
#pragma once

#include <cstdint>

#include "agent/features/history/leader_note.h"
#include "agent/features/history/query.h"
#include "agent/features/history/retention.h"
#include "agent/storage/store/sqlite.h"

namespace muster::journal {

// A leader that comes and goes may cause no change, so retention would not bound the notes.
inline constexpr std::int64_t max_leader_notes = 4096;

// `next` is the number of the change that follows the note.
bool write_leader_note(store::Database& db, const history::LeaderNote& note, std::uint64_t next,
                       std::int64_t wall_ns);
// Removes the cause "restart" from an event that names a leader, unless the event repeats the last
// one of its kind. Ignores other changes.
bool check_repeated_leader(store::Database& db, history::Change& change);
// If `change` is the failure of the previous run's leader, which happened while the agent was down,
// names the new leader in it, as LeaderTracker::annotate() would have. Ignores other changes.
bool name_successor(store::Database& db, history::Change& change);
// Completes `past`, which has the members after change `past.seq`.
bool complete_past(store::Database& db, const history::Extent& retained,
                   const history::PointInTime& when, history::PastSnapshot& past);

}  // namespace muster::journal
