// Implements `musterd import-serf`, which converts a Serf agent's configuration to TOML and reports
// the settings that have no equivalent. Pure: all reads go through ImportFileSystem.
#pragma once

#include "daemon/import/import_output.h"
#include "daemon/import/serf_config.h"

namespace muster {

// Returns a configuration that musterd accepts and that listens nowhere Serf did not. A value that
// only Serf accepts is adjusted or left out, with a note. Errors are for input that Serf rejects.
ImportResult import_serf(const SerfSources& sources, const ImportFileSystem& files);

}  // namespace muster
