// Turns an Archive into a data directory that is safe to start from. The voter gets a new id, and
// so does the journal, because both may have been used since the backup.
#pragma once

#include <cstdint>
#include <string>

#include "agent/core/election/ids.h"
#include "agent/storage/backup/archive.h"

namespace muster::backup {

struct Restored {
    bool was_voter = false;
    std::string previous;  // the directory with the files that were replaced; empty if none was
    bool was_invited = false;
};

// Reads and checks the archive at `path`.
Result<Archive> read_archive(const std::string& path);

// Restores `archive` into `directory`, and creates that if necessary. The files get the directory's
// owner. `now` is in Unix seconds, and `id` is a new random voter id. Fails if an agent is using
// the directory, or if store::check_files() does. After an error, no stored file has changed unless
// the error says so.
Result<Restored> restore(Archive archive, const std::string& directory, std::uint64_t now,
                         election::VoterId id);

}  // namespace muster::backup
