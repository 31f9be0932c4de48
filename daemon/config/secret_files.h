// Finds the files with a key or a token that other users can read.
#pragma once

#include <string>
#include <vector>

namespace muster {

// Returns a warning for each of `secret_files` that other users can read. Blocks on the disk.
std::vector<std::string> exposed_file_warnings(const std::vector<std::string>& secret_files);

}  // namespace muster
