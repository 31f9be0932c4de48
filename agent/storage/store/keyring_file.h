// Loads the keyring file at startup and saves it after every change.
//
// The file holds the cluster's secret, so only its owner may have access, or also its group if the
// file is on a read-only mount. Loading checks this and saving preserves it. Saving replaces the
// file atomically, so after a crash it has either the old keys or the new ones. Errors never
// contain a key.
#pragma once

#include <string>
#include <string_view>

#include "swim/base/result.h"
#include "swim/wire/keyring.h"

namespace muster::store {

// Returns true for the names that the agent chooses: `keyring` and `keyring-FINGERPRINT`.
bool is_keyring_name(std::string_view name);

// Loads the keyring. The error describes the problem and how to fix it.
Result<swim::Keyring> load_keyring(const std::string& path);
// Loads a systemd credential without checking its mode. systemd protects the directory, and the
// mode bits reflect an ACL.
Result<swim::Keyring> load_credential(const std::string& path);

// Returns true if the file exists, and has a mode that load_keyring() refuses.
bool is_exposed_keyring(const std::string& path);

// Saves the keyring and blocks until it is on disk. The error has no file name prefix. After an
// error the old file is intact, unless the message says otherwise.
Result<void> save_keyring(const std::string& path, const swim::Keyring& ring);

// Removes `key` from all keyring files in the data directory, including those that earlier
// configurations used. A file whose primary key it is gets the keys of `current`, so that an agent
// can still join after a return to that configuration. Blocks until the changes are on disk.
Result<void> purge_key(const std::string& directory, const swim::Key& key,
                       const swim::Keyring& current);

}  // namespace muster::store
