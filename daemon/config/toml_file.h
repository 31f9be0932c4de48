// Reads a TOML configuration file into unparsed values with line numbers. Checks keys and types
// against the option table, but does not interpret values. toml++ is included only by
// toml_file.cpp.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "daemon/config/origin.h"

namespace muster {

// Reading a file stops after this many errors.
inline constexpr std::size_t max_file_errors = 100;

struct FileValues {
    std::vector<ConfigValue> values;
    std::vector<ConfigTable> rings;          // the [[ring]] tables
    std::vector<ConfigTable> hooks;          // the [[hook]] tables
    std::vector<std::string> errors;         // each starts with the file name and line
    std::vector<std::string> warnings = {};  // likewise
    std::vector<ConfigTable> provides = {};  // the [[provide]] tables
};

// Parses `text`. `name` is the file name for errors. REQUIRES: `options` outlives the result.
FileValues read_toml(std::string_view text, const std::string& name,
                     const std::vector<Option>& options);

}  // namespace muster
