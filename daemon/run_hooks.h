// `musterd --run-hooks`, which musterd-runner@.service starts as root for each connection of the
// agent (docs/internals/runner.md).
#pragma once

#include <string>

#include "swim/base/result.h"

namespace muster {

// Reads the hooks with `user` from those configuration files that only root can change, and runs
// them for the agent whose connection is standard input.
Result<void> run_hooks(const std::string& config_file);

}  // namespace muster
