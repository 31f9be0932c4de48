// HighWaterMark stores the journal's next sequence number outside the database, in journal.db-seq.
//
// SQLite silently discards a damaged or missing write-ahead log, which rolls the journal back. A
// journal that is behind its mark has lost changes whose numbers were already published.
//
// The mark is best effort. If it cannot be read or written, a rollback may go undetected.
//
// Thread safety: calls block. Use from one thread at a time.
#pragma once

#include <cstdint>
#include <string>

#include "agent/platform/os/descriptor.h"

namespace muster::journal {

class HighWaterMark {
public:
    // An empty `journal_path` means an in-memory journal, which has no mark.
    explicit HighWaterMark(const std::string& journal_path)
        : path_(journal_path.empty() ? "" : journal_path + "-seq") {}

    // Returns the stored number, or 0 if there is none.
    std::uint64_t read() const;
    // Stores `next` and syncs it. REQUIRES: the changes before `next` are synced.
    void write(std::uint64_t next);

private:
    const std::string path_;
    os::Descriptor file_;  // opened by the first write
};

}  // namespace muster::journal
