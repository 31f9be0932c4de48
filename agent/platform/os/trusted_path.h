// Decides whether root may act on a file, by who can change it.
#pragma once

#include <sys/types.h>

#include <string>

#include "swim/base/result.h"

namespace muster::os {

// Succeeds if only root and `user` can change the file at `path`, or make the path lead elsewhere.
// That covers each directory and link on the way. A missing file passes if no other user can create
// it. The error names the file or directory at fault, and the command that repairs it.
//
// Since no other user can change the answer, the caller may then use the path by its name.
Result<void> check_trusted_path(const std::string& path, uid_t user = 0);

}  // namespace muster::os
