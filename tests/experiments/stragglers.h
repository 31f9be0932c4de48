// How long user events take to reach the last member: with and without repair, and with fewer
// copies of each broadcast.
#pragma once

#include <vector>

#include "tests/experiments/experiment.h"

namespace muster::experiments {

// Each run sends 2,000 events, among 50 members unless the extent gives another size.
std::vector<Run> straggler_runs(const Extent& extent);

}  // namespace muster::experiments
