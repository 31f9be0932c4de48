// Implements `musterd import-serf`, which converts a Serf agent's configuration to TOML and reports
// the settings that have no equivalent. Pure: all reads go through SerfFileSystem.
#pragma once

#include <string>
#include <vector>

#include "daemon/config/serf_config.h"

namespace muster {

struct ImportResult {
    std::string toml;                 // includes the encryption key if the input has one
    std::vector<std::string> notes;   // settings without an equivalent, and what to do instead
    std::vector<std::string> errors;  // if not empty, `toml` is empty
};

// Returns a configuration that musterd accepts and that listens nowhere Serf did not. A value that
// only Serf accepts is adjusted or left out, with a note. Errors are for input that Serf rejects.
ImportResult import_serf(const SerfSources& sources, const SerfFileSystem& files);

}  // namespace muster
