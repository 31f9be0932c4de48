// The two experiments of the Lifeguard paper (Dadgar, Phillips, Currey, DSN 2018, section V), on
// 128 members in the simulated world.
//
// During an anomaly, several members neither send nor receive, but their timers keep running. The
// threshold experiment has one anomaly of duration D. The interval experiment alternates anomalies
// of duration D with pauses of duration I for two minutes.
#pragma once

#include "tests/experiments/experiment.h"

namespace muster::experiments {

std::vector<Run> threshold_runs(const Extent& extent);
std::vector<Run> interval_runs(const Extent& extent);

}  // namespace muster::experiments
