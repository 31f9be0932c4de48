// Reads and writes the changes, members and checkpoints in journal.db. Functions that return bool
// return false on failure, and Database::fault() gives the reason. Internal to JournalDb.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/features/history/retention.h"
#include "agent/storage/journal/batch.h"
#include "agent/storage/journal/outbox_rows.h"
#include "agent/storage/store/sqlite.h"

namespace muster::journal {

// Cached state of an open journal. A transaction works on a copy.
struct Counters {
    std::uint64_t next = 1;              // the next sequence number
    std::uint64_t since_checkpoint = 0;  // changes since the last checkpoint
    std::string id;
    std::uint64_t id_first_seq = 1;  // the first change under this id
    HookCountMap hook_counts;
};
std::optional<store::DbFault> read_counters(store::Database& db, Counters& counters);

// Writes `batch`, numbering new changes from counters.next and advancing it. Outcomes are applied
// first, so that the queue space they free is available to the changes.
bool write_batch(store::Database& db, const Batch& batch, Counters& counters,
                 history::AppendResult& put);
// Makes sequence numbers start at `next`. REQUIRES: the journal is empty.
bool set_first_seq(store::Database& db, std::uint64_t next);
// Sets the journal's id for the changes from `next` on.
std::optional<store::DbFault> set_journal_id(store::Database& db, const std::string& id,
                                             std::uint64_t next);
std::uint64_t count_members(store::Database& db);
std::uint64_t file_size(store::Database& db);  // in bytes, including free pages
// Saves the current member list as the checkpoint after change `seq`.
bool write_checkpoint(store::Database& db, std::uint64_t seq);
// Deletes the changes that exceed the age or size limit. `now` is Unix time in ns, or 0 if unknown.
// Changes that the outbox needs move to `held`.
bool apply_retention(store::Database& db, std::uint64_t next, std::int64_t now,
                     const history::Retention& retention);
// If the file is clearly above the size limit, prunes the history to the limit and returns the free
// pages to the file system. REQUIRES: no transaction is open.
bool shrink(store::Database& db, std::uint64_t next, const history::Retention& retention);

bool read_extent(store::Database& db, std::uint64_t next, history::Extent& extent);
struct ChangeFilter {
    std::uint64_t from = 1;
    std::uint64_t limit = 1;
    BytesView member;     // empty for all members
    bool newest = false;  // if more than `limit` match, return the last ones
};
// Covers all rows read, including skipped ones whose kind only a newer musterd knows.
struct RowsRead {
    std::uint64_t count = 0;
    std::uint64_t last = 0;  // the highest sequence number
};
// Appends the matching changes to `out`. Returns nullopt on failure.
std::optional<RowsRead> read_changes(store::Database& db, const ChangeFilter& filter,
                                     std::vector<history::Change>& out);
// Appends the given changes to `out`, including held ones. REQUIRES: `seqs` is sorted.
bool read_by_seq(store::Database& db, const std::vector<std::uint64_t>& seqs,
                 std::vector<history::Change>& out);
// Reads rows that have a change's number and then `key_columns` more columns. Returns the highest
// number for each key, in ascending order, or nullopt on failure. GROUP BY would sort all the rows
// in memory, but this needs room only for the keys.
std::optional<std::vector<std::uint64_t>> last_of_groups(store::Statement& rows, int key_columns);
// Returns the last change at or before `wall_ns`, or oldest - 1 if there is none. The binary search
// assumes that wall times never decrease.
std::uint64_t last_seq_at(store::Database& db, const history::Extent& retained,
                          std::int64_t wall_ns);
// Reads the member list as of change `seq`. REQUIRES: `seq` is retained or is oldest - 1.
bool read_view(store::Database& db, std::uint64_t seq, std::uint64_t newest,
               history::MemberSnapshot& view);

}  // namespace muster::journal
