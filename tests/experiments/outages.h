// A large cluster with services goes through a rolling restart, two partitions that heal, and the
// loss of a third of its hosts.
#pragma once

#include "tests/experiments/experiment.h"

namespace muster::experiments {

std::vector<Run> outage_runs(const Extent& extent);

}  // namespace muster::experiments
