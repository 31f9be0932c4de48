// Healthy members on a lossy network, none of which should be reported as failed. This experiment
// is not from a paper. It models a few machines behind a bad switch.
#pragma once

#include <vector>

#include "tests/experiments/experiment.h"

namespace muster::experiments {

// Each run lasts ten minutes, with five members unless the extent gives another size.
std::vector<Run> lossy_runs(const Extent& extent);

}  // namespace muster::experiments
