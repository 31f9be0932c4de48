// The experiments of the SWIM paper (Das, Gupta, Motivala, DSN 2002, section 5): messages per
// member and period, periods until a failure is first detected, and how many of 17 members remain
// under 10% message loss.
#pragma once

#include "tests/experiments/experiment.h"

namespace muster::experiments {

std::vector<Run> classic_runs(const Extent& extent);

}  // namespace muster::experiments
