// How muster grows: a thousand members and more meet, tell each other news, lose a quarter of all
// at once, and are all restarted, in networks that lose packets too. Held against the formula of
// Serf's own convergence simulator, for an event.
#pragma once

#include "tests/experiments/experiment.h"

namespace muster::experiments {

std::vector<Run> scale_runs(const Extent& extent);
// Its first part alone, the start and the news: for more members than there is time for all of it.
std::vector<Run> bootstrap_runs(const Extent& extent);
// The health checks of all members fail at the same moment.
std::vector<Run> checks_runs(const Extent& extent);

}  // namespace muster::experiments
