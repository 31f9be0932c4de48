// Finds the cluster's encryption keys. The keyring file is authoritative, because key rotation
// updates it. A systemd credential seeds the file on the first start, and afterwards is only
// compared with it. Pure: all reads go through Environment.
//
// The first source that applies is used:
//
//     encrypt_key           this key, or DATA_DIR/keyring-FINGERPRINT once it has been rotated
//     the keyring file      the `keyring` option, or else DATA_DIR/keyring, if it exists
//     the credential        see credential_path(); saved to the keyring file at startup
//
// Key changes on top of encrypt_key are saved under that key's fingerprint. They thus survive a
// restart with the same configuration, and a different encrypt_key still takes effect.
//
// If there is no source but the data directory's last run had keys, that is an error unless
// allow_unencrypted is set.
//
// An agent with an identity needs these keys only until it has a host list.
#pragma once

#include "daemon/config/daemon_config.h"
#include "daemon/config/environment.h"
#include "swim/base/result.h"

namespace muster {

// Names the folder into which musterd.service copies the credentials that systemd did not pass.
inline constexpr char credential_copies_variable[] = "MUSTER_CREDENTIAL_COPIES";

// Returns the path of a systemd credential, or else of the unit's copy. Returns an empty string if
// there is neither.
std::string credential_path(const Environment& environment, const char* name);

// Returns true if this data directory has a host list. A hook's file of that name does not count.
bool has_host_list(const std::string& data_dir, const Environment& environment);

// Returns true if only an identity can provide the keys for this data directory. After `muster
// init`, a host has no keyring until its host list changes.
bool needs_identity(const std::string& data_dir, const Environment& environment);

// Sets agent.keyring, agent.keyring_file, agent.keyring_was_lost, uses_encrypt_key, seeds_keyring
// and notes in `config`.
// REQUIRES: agent.data_dir has its final value.
Result<void> find_keys(DaemonConfig& config, const Environment& environment);

}  // namespace muster
