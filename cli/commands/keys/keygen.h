// The command `keygen`, which generates keys and keyring files.
#pragma once

#include <string>

#include "cli/command.h"

namespace muster::cli {

void add_keygen_command(CommandTable& table);

// Returns 32 random bytes from the kernel.
Bytes random_key();
// Creates a keyring file with mode 0600 that holds the base64 `key`, and syncs it to disk. Fails if
// `path` exists, and leaves that file unchanged.
Result<void> write_new_keyring(const std::string& path, const std::string& key);

}  // namespace muster::cli
