// Creates the directories that the daemon needs before it starts.
#pragma once

#include <string>

#include "swim/base/result.h"

namespace muster::os {

// Creates `path` with `mode`, and any missing parents with 0755. The umask applies. Does nothing if
// `path` is empty or already a directory. The error message ends with `hint`.
Result<void> make_directory(const std::string& path, unsigned mode, const std::string& hint);

// Returns "/run/muster" for "/run/muster/muster.sock", or an empty string if there is no slash.
std::string parent_of(const std::string& path);

}  // namespace muster::os
