// Copies of stored files, made before the agent replaces them. These functions block on the disk.
#pragma once

#include <string>

#include "swim/base/result.h"

namespace muster::store {

// Replaces `to` atomically with the content of `from`. Does nothing if `from` does not exist.
Result<void> copy_file(const std::string& from, const std::string& to);

// Copies a file to PATH.REASON-TIME for the operator. `reason` is "damaged" or "former".
Result<void> keep_copy(const std::string& path, const char* reason);

}  // namespace muster::store
