// The files of a configuration on the disk: the one that was named, and the folder conf.d beside
// it.
#pragma once

#include <string>
#include <vector>

#include "swim/base/result.h"

namespace muster {

// "-": standard input, which is read once.
inline constexpr char standard_input[] = "-";

// Whether there is nothing left at `path` once it was read: standard input, a pipe.
bool is_read_once(const std::string& path);

// The folder beside the file at `path` whose files are read after it: "/etc/muster/conf.d".
std::string folder_beside(const std::string& path);

// The whole file, at most 1 MiB; `path` may be standard_input. The error is for a person.
Result<std::string> read_whole_file(const std::string& path);

// The names in `folder` that end in ".toml" and do not begin with a dot, in the order of their
// bytes. None if there is no such folder. The error is for a person.
Result<std::vector<std::string>> toml_files_in(const std::string& folder);

}  // namespace muster
