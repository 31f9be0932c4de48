// The environment of the commands that the agent runs.
#pragma once

#include <string>
#include <vector>

namespace muster::process {

// Returns this process's environment, overlaid with the "NAME=VALUE" entries of `added`. Variables
// that are meant only for this process are not inherited: systemd's, MUSTER_* and, unless
// `inherit_serf` is set, SERF_*.
std::vector<std::string> child_environment(const std::vector<std::string>& added,
                                           bool inherit_serf = false);

}  // namespace muster::process
