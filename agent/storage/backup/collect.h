// Fills an Archive from a data directory whose agent is running.
#pragma once

#include <string>
#include <vector>

#include "agent/core/election/hard_state.h"
#include "agent/storage/backup/archive.h"

namespace muster::backup {

// Adds election.state and election.annex as they are when `state` is stored.
void add_election_state(const election::HardState& state, Archive& archive);

// Adds the files of `directory` that belong in a backup and that `archive` lacks. Returns the names
// that are not in the list of stored files. Blocks on the disk.
// REQUIRES: `archive` already has each file that the agent is changing in place.
Result<std::vector<std::string>> add_remaining_files(const std::string& directory,
                                                     Archive& archive);

}  // namespace muster::backup
