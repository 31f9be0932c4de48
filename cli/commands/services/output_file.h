// The file of `muster services --write`.
#pragma once

#include <optional>
#include <string>

#include "swim/base/result.h"

namespace muster::cli {

// Returns an error if `path` is not a regular file or could not be replaced. It may be missing.
Result<void> check_output_file(const std::string& path);

// Returns false if the file has other content or cannot be read.
bool file_has_content(const std::string& path, const std::string& content);

// Replaces the file atomically unless it already has this content. Returns true if it was replaced.
// An existing file keeps its permissions, less the umask.
Result<bool> update_output_file(const std::string& path, const std::string& content);

}  // namespace muster::cli
