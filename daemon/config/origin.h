// Configured values, and the origin of each: a file and line, a variable or a flag.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "daemon/config/options.h"

namespace muster {

// In increasing order of precedence.
enum class Source : std::uint8_t { Default, File, Environment, Flag };

// The file name of a configuration that exists only in memory.
inline constexpr std::string_view generated_file = "<generated>";

// Returns the start of an error about a line, "muster.toml:12: ". It is empty for generated_file.
std::string location_prefix(const std::string& file, unsigned line);

struct Origin {
    Source source = Source::Default;
    std::string file;
    unsigned line = 0;

    // Returns the prefix for an error about `option`: "muster.toml:12: swim.probe_timeout",
    // "MUSTER_BIND" or "--bind".
    std::string error_prefix(const Option& option) const;
    // Describes this origin in an error about `other`: "line 12" if both are in the same file,
    // otherwise "FILE:12".
    std::string relative_to(const Origin& other) const;
    // Returns the option's name in this source: "swim.probe_timeout", "MUSTER_BIND" or "--bind".
    std::string name_of(const Option& option) const;
};

// The unparsed value of an option from one source.
struct ConfigValue {
    const Option* option = nullptr;
    std::vector<std::string> values;
    Origin origin;
    bool is_table = false;  // the names of its pairs were written as keys, not split from a text
};

// One [[ring]], [[hook]] or [[provide]] table. Its values refer to the options of that kind.
struct ConfigTable {
    Origin origin;
    std::vector<ConfigValue> values;
    std::vector<ConfigTable> checks = {};  // the [[provide.checks]] tables
};

// Maps the full_key() of each option that was set to its origin of highest precedence.
using Origins = std::map<std::string, Origin, std::less<>>;

}  // namespace muster
