// A marker is an empty file in the data directory that records what the directory once held. It
// lets the agent distinguish a lost file from a first start. Only its existence matters, so it
// cannot be damaged and needs no data block on a full disk.
#pragma once

#include <string>

#include "swim/base/result.h"

namespace muster::store {

// The last run used the data directory's own keyring file.
inline constexpr char encrypted_marker[] = "/encrypted";
// election.state has been written.
inline constexpr char voter_marker[] = "/voter";
// member-data has been written.
inline constexpr char data_marker[] = "/published";
// kv has been written.
inline constexpr char settings_marker[] = "/has-settings";
// The directory was restored from a backup, and no agent has started in it since.
inline constexpr char restored_marker[] = "/restored";

// Returns false only if `path` is known not to exist.
bool may_exist(const std::string& path);

// Creates or removes the marker at `path`. If that changes anything, blocks until it is on disk.
Result<void> set_marker(const std::string& path, bool present);

// Syncs the directory that contains `path`. Returns false and leaves errno set on failure.
bool sync_parent(const std::string& path);

}  // namespace muster::store
