// Formats the agent's counters as the sections that `muster info` and Serf's `stats` command show.
#pragma once

#include "agent/controllers/status_controller.h"

namespace muster {

api::Stats describe(const StatusController::Sources& agent, const AgentStatus& status);

}  // namespace muster
