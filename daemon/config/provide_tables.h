// Parses the [[provide]] tables of the configuration file (docs/services.md, "Declaring").
#pragma once

#include <string>
#include <vector>

#include "agent/features/services/spec.h"
#include "daemon/config/origin.h"

namespace muster {

// Returns the keys of a [[provide]] table. They have no flag, variable or parse function.
const std::vector<Option>& provide_options();

// Returns the instances that `tables` declare. They must fit into the metadata together with the
// tags in `config`. Appends errors, each with its file and line, to `errors`.
std::vector<services::Spec> parse_provide_tables(const std::vector<ConfigTable>& tables,
                                                 const DaemonConfig& config,
                                                 const Environment& environment,
                                                 std::vector<std::string>& errors);

}  // namespace muster
