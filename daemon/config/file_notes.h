// Describes the configuration files that are not in effect: those that are skipped because of their
// names, and those that have changed since they were loaded.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "agent/controllers/reloaded_config.h"
#include "daemon/config/environment.h"
#include "swim/base/bytes.h"

namespace muster {

// The SHA-256 of each file, by path. The contents are not kept because they may be secret.
using FileDigests = std::map<std::string, Bytes>;

// Returns warnings about the skipped files beside `config_file` and in its conf.d.
std::vector<std::string> skipped_file_warnings(const std::string& config_file,
                                               const Environment& environment);

// Compares `config_file` and its conf.d with the files that were loaded. Blocks on the disk.
ConfigFileNotes compare_config_files(const std::string& config_file, const FileDigests& loaded);

}  // namespace muster
