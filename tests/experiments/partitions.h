// Experiments in which most members become unreachable (README.md, "Minorities").
#pragma once

#include "tests/experiments/experiment.h"

namespace muster::experiments {

std::vector<Run> partition_runs(const Extent& extent);

}  // namespace muster::experiments
