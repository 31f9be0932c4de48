// JobEventCache answers history::Query::latest_job_events. Internal to agent/storage/journal.
//
// An open web page lists the jobs every few seconds, and no index has the kind of a change. The
// cache therefore keeps the last answer, and reads only the changes after it. It is never stored.
#pragma once

#include <cstdint>
#include <vector>

#include "agent/features/history/change.h"
#include "agent/features/history/retention.h"
#include "agent/storage/store/sqlite.h"

namespace muster::journal {

// REQUIRES: it is used with only one connection, and outside transactions.
class JobEventCache {
public:
    // Sets `out` to the events, in sequence order. Returns false on failure.
    bool read(store::Database& db, const history::Extent& retained,
              std::vector<history::Change>& out);

private:
    std::vector<history::Change> events_;
    std::uint64_t read_through_ = 0;
};

}  // namespace muster::journal
