// Checks and provides the access of musterd.service to its configuration. Root can read any file,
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

// If this process is root's and `fd` is a file of the service's configuration, makes the service's
// user its owner, so that the service can read it even if it is private.
Result<void> give_to_service(int fd);

}  // namespace muster
