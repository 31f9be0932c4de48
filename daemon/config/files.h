// Reads configuration files: the one given with --config, and those in conf.d next to it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "swim/base/result.h"

namespace muster {

// The path that stands for standard input.
inline constexpr char standard_input[] = "-";

inline constexpr std::size_t max_config_file_size = 1 << 20;

// Returns true if `path` cannot be read a second time, as with standard input or a pipe.
bool is_read_once(const std::string& path);

// Returns the conf.d directory next to the file at `path`, such as "/etc/muster/conf.d".
std::string conf_d_directory(const std::string& path);

// Returns the file's contents. Fails if it is larger than 1 MiB. `path` may be standard_input.
Result<std::string> read_whole_file(const std::string& path);

// Returns the sorted names in `path` that Serf reads: those that end in ".json" and are not
// directories. Returns nullopt if `path` is not a directory.
std::optional<Result<std::vector<std::string>>> json_files_in(const std::string& path);
// The same for Consul, which also reads ".hcl". It omits the "._" files that macOS adds to a copy.
std::optional<Result<std::vector<std::string>>> consul_files_in(const std::string& path);

// Returns the names in `folder` that end in ".toml" and do not start with a dot, sorted bytewise.
// Returns an empty list if the directory does not exist.
Result<std::vector<std::string>> toml_files_in(const std::string& directory);
// Returns the sorted names of up to 1000 files that toml_files_in() omits, perhaps to the
// operator's surprise. Dot files, backups, a README and directories do not count. Errors are left
// to toml_files_in().
std::vector<std::string> skipped_files_in(const std::string& directory);

// Returns the sorted paths of the other ".toml" files beside a musterd.toml. A file that is loaded
// through a link does not count. Beside a file of another name, they may be those of other agents,
// so the list is empty.
std::vector<std::string> unread_files_beside(const std::string& config_file);

}  // namespace muster
