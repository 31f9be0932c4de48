// Keeps a voter's state while its agent runs under another name. The agent must not vote with that
// state, because the disk may be a clone. But the name may also have changed by accident, as when a
// container is recreated, and the state may have the only copy of the jobs and kept holds.
//
// These functions block on the disk. REQUIRES: `directory` is locked by this process.
#pragma once

#include <string>

#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace muster::store {

// Sets the stored voter aside if it has another name than `name`. Brings the former voter back if
// it has this name, and the agent has not become a voter since. Returns the name of the voter that
// can still be brought back, or an empty string. Call it before election.state is opened.
Result<Bytes> select_voter(const std::string& directory, BytesView name);

// Makes sure that the former voter is never brought back. Its files stay, under other names.
void retire_former_voter(const std::string& directory);

}  // namespace muster::store
