// Implements `musterd import-consul`, which converts Consul's service definitions to [[provide]]
// tables. Pure: all reads go through `files`.
#pragma once

#include "daemon/import/import_output.h"
#include "daemon/import/serf_config.h"

namespace muster {

// Returns a configuration that musterd accepts. Whatever it changes or leaves out gets a note.
ImportResult import_consul(const std::vector<std::string>& paths, const ImportFileSystem& files);

}  // namespace muster
