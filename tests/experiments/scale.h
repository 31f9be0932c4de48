// Scalability experiments with 1,000 or more members, with and without packet loss. The members
// join, broadcast events, lose a quarter of the cluster at once, and all restart. Event propagation
// is compared with the formula of Serf's convergence simulator.
#pragma once

#include "tests/experiments/experiment.h"

namespace muster::experiments {

std::vector<Run> scale_runs(const Extent& extent);
// Runs only the startup and event phases, for clusters too large for the full experiment.
std::vector<Run> bootstrap_runs(const Extent& extent);
// The health checks of all members fail at the same moment.
std::vector<Run> checks_runs(const Extent& extent);

}  // namespace muster::experiments
