// Finds the files with a key or a token that other users can read.
#pragma once

#include <string>
#include <vector>

namespace muster {

// Returns a warning for each of `secret_files` that other users can read. Blocks on the disk.
// The `root_files` cannot be given to the agent's user, so they get other advice.
std::vector<std::string> exposed_file_warnings(const std::vector<std::string>& secret_files,
                                               const std::vector<std::string>& root_files = {});

}  // namespace muster
