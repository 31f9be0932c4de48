// Validates the configuration as a whole, after every option has been parsed. Pure.
#pragma once

#include <vector>

#include "daemon/config/origin.h"

namespace muster {

// Returns an error for each conflict or invalid value. Each error starts with the value's origin.
std::vector<std::string> validate_config(const DaemonConfig& config, const Origins& origins,
                                         const std::vector<Option>& options);

}  // namespace muster
