// The file of `--write`, which belongs to another program.
#pragma once

#include <string>

#include "swim/base/result.h"

namespace muster::cli {

// Returns an error if `path` is not a regular file or could not be written. It may be missing.
Result<void> check_output_file(const std::string& path);

// Returns false if the file has other content or cannot be read.
bool file_has_content(const std::string& path, const std::string& content);

// Writes the file unless it already has this content. Returns true if it was written.
//
// The file keeps its owner, group, mode, extended attributes (and so its ACL) and links. It is
// replaced atomically if that keeps them all. Otherwise, or if `in_place` is set, it is
// overwritten. If that is not allowed either, only a file that everyone may read is replaced.
Result<bool> update_output_file(const std::string& path, const std::string& content,
                                bool in_place = false);

}  // namespace muster::cli
