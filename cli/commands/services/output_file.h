// The file of `--write`, which belongs to another program.
#pragma once

#include <functional>
#include <string>

#include "swim/base/result.h"

namespace muster::cli {

// Returns an error if `path` is not a regular file or could not be written. It may be missing.
Result<void> check_output_file(const std::string& path);

// Returns false if the file has other content or cannot be read.
bool file_has_content(const std::string& path, const std::string& content);

struct WriteOptions {
    bool in_place = false;
    std::function<void(const std::string&)> warn = {};  // reports what a replacement could not keep
};

// Writes the file unless it already has this content. Returns true if it was written.
//
// The file is replaced atomically. It keeps its owner, group, mode and extended attributes (and so
// its ACL) as far as this user may set them. It is overwritten instead if `in_place` is set, if it
// is a mount point, or if its directory is not writable.
Result<bool> update_output_file(const std::string& path, const std::string& content,
                                const WriteOptions& options = {});

}  // namespace muster::cli
