// Parses the health checks of a [[provide]] table (docs/internals/checks.md, "Checks").
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/features/services/spec.h"
#include "daemon/config/origin.h"

namespace muster {

// Returns `options` followed by the keys of a check in `section`, which must be a literal.
std::vector<Option> with_check_options(const char* section, std::vector<Option> options);
// Returns the keys of a [[provide.checks]] table.
const std::vector<Option>& nested_check_options();

// Returns the check in `provide` itself and those in its [[provide.checks]] tables. On failure,
// appends to `errors` and returns nullopt. `port` is the instance's. A default check of one of the
// `untested_ports` is half-open.
std::optional<std::vector<services::CheckSpec>> parse_checks(
    const ConfigTable& provide, std::uint16_t port,
    const std::vector<std::uint16_t>& untested_ports, std::vector<std::string>& errors);

}  // namespace muster
