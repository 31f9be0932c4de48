// Parses the [[hook]] tables of the configuration file (docs/hooks.md, "Configuration"). Pure.
#pragma once

#include <string>
#include <vector>

#include "agent/core/election/config.h"
#include "agent/features/hooks/spec.h"
#include "daemon/config/origin.h"

namespace muster {

// Returns the keys of a [[hook]] table. They have no flag, variable or parse function.
const std::vector<Option>& hook_options();

// Returns the hooks that `tables` define, in file order. Appends errors, each with its file, line
// and key, to `errors`. `mode` is used to reject hooks that need a leader or quorum that cannot
// exist.
std::vector<hooks::Spec> parse_hook_tables(const std::vector<ConfigTable>& tables,
                                           election::Mode mode, std::vector<std::string>& errors);

}  // namespace muster
