// Parses the command line. The flags for options come from the option table. CLI11 is included only
// by flags.cpp.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "daemon/config/origin.h"
#include "daemon/import/serf_config.h"

namespace muster {

// The flags of `musterd rehearse`.
struct RehearseFlags {
    std::string scenario;
    std::size_t nodes = 500;
    std::uint64_t seed = 1;
    bool json = false;
};

struct FlagValues {
    std::vector<ConfigValue> values;
    std::vector<std::string> errors;
    std::vector<std::string> warnings;
    std::string config;  // --config; empty if not given
    bool run_hooks = false;
    bool validate = false;
    bool version = false;
    std::optional<RehearseFlags> rehearsal;   // set for the `rehearse` command
    std::optional<SerfSources> serf_sources;  // set for the `import-serf` command
    std::vector<std::string> consul_paths;    // not empty for the `import-consul` command
    std::string backup_path;                  // not empty for the `restore` command
    std::string help;                         // the help text if --help was given, else empty
};

// Parses `arguments`, which excludes the program name. REQUIRES: `options` outlives the result.
FlagValues read_flags(const std::vector<std::string>& arguments,
                      const std::vector<Option>& options);

}  // namespace muster
