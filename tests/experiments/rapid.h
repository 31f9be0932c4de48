// The experiments of the Rapid paper (Suresh et al., ATC 2018, section 7) on degraded members. For
// 15 minutes, some of 1,000 members lose most outbound packets, lose most inbound packets, or
// alternate every 20 s between receiving nothing and everything.
#pragma once

#include "tests/experiments/experiment.h"

namespace muster::experiments {

std::vector<Run> rapid_runs(const Extent& extent);

}  // namespace muster::experiments
