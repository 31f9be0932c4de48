// `musterd restore` recreates a data directory from a file of `muster backup`.
#pragma once

#include <string>

namespace muster {

// Restores the archive at `path` into `directory`, and prints what may be lost. Returns the exit
// code.
int restore_backup(const std::string& path, const std::string& directory);

}  // namespace muster
