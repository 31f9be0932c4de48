// Parses the [[ring]] tables of the configuration file (docs/ring.md, "Named rings"). Pure.
#pragma once

#include <string>
#include <vector>

#include "agent/core/ring/config.h"
#include "daemon/config/origin.h"

namespace muster {

// Returns the keys of a [[ring]] table. They have no flag, variable or parse function.
const std::vector<Option>& ring_options();

// Returns the rings that `tables` define. Appends errors, each with its file and line, to `errors`.
std::vector<ring::RingConfig> parse_ring_tables(const std::vector<ConfigTable>& tables,
                                                std::vector<std::string>& errors);

}  // namespace muster
