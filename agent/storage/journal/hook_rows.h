// Reads and writes the table `hooks` in journal.db, which has the name of each hook that this agent
// has had, and the time of its removal. The table is created on first use, outside the versioned
// schema. Functions return false on failure, and Database::fault() gives the reason. Internal to
// agent/storage/journal.
#pragma once

#include <set>
#include <string>

#include "agent/storage/journal/batch.h"
#include "agent/storage/journal/outbox_rows.h"

namespace muster::journal {

// The oldest of the removed hooks beyond this number are forgotten, and their letters expire.
inline constexpr std::int64_t max_removed_hooks = 1024;

// If `batch` prunes hooks, records which ones exist, and turns the queues of the others into dead
// letters. In any case, deletes the letters that have expired.
bool update_hooks(store::Database& db, const Batch& batch, HookCountMap& hook_counts);

// Adds the name of every hook that this journal has known.
bool read_hook_names(store::Database& db, std::set<std::string>& out);

}  // namespace muster::journal
