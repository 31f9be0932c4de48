// Checks for `--validate` that musterd.service can read the configuration. Root can read any file,
// so a configuration that is valid for root may still stop the service from starting.
#pragma once

#include <string>
#include <vector>

#include "daemon/config/load.h"

namespace muster {

// Returns a warning for each file or directory of `loaded` that the service's user cannot read,
// and for each program of a hook or a check that root can execute but that user cannot.
// Checks only if this process runs as root, that user exists, and the configuration is in
// /etc/muster. Files that only `arguments` name are skipped, because the service does not get them.
//
// REQUIRES: the process has one thread.
std::vector<std::string> service_access_warnings(const LoadedConfig& loaded,
                                                 const std::vector<std::string>& arguments);

}  // namespace muster
