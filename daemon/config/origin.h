// Where a value was configured, and a value with its place. Plain values.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "daemon/config/options.h"

namespace muster {

// In rising order of precedence.
enum class Source : std::uint8_t { Default, File, Environment, Flag };

struct Place {
    Source source = Source::Default;
    std::string file;
    unsigned line = 0;

    // How an error about `option` begins: "muster.toml:12: swim.probe_timeout", "MUSTER_BIND",
    // "--bind".
    std::string before(const Option& option) const;
    // Where it is, for a reader of `other`: "line 12" of the same file, else "FILE:12".
    std::string seen_from(const Place& other) const;
    // How the option is called there: "swim.probe_timeout", "MUSTER_BIND", "--bind".
    std::string name_of(const Option& option) const;
};

struct Given {
    const Option* option = nullptr;
    std::vector<std::string> values;
    Place place;
};

// One [[...]] table, as it stands in the file; its keys are options of their own.
struct ListedTable {
    Place place;
    std::vector<Given> values;
};

// Of every option that was given, the place that won. By full_key().
using Places = std::map<std::string, Place, std::less<>>;

}  // namespace muster
