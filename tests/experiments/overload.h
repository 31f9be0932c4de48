// Experiments on the traffic that a disturbance causes (README.md, "Congestion").
#pragma once

#include "tests/experiments/experiment.h"

namespace muster::experiments {

// Members share a slow link, and a third of them is paused for ten seconds.
std::vector<Run> congestion_runs(const Extent& extent);
// Counts the datagrams and push/pulls after a pause, a restart and a mass join.
std::vector<Run> burst_runs(const Extent& extent);

}  // namespace muster::experiments
