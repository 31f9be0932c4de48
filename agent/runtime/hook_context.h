// Derives from the node what hooks need to know: their environment, and whether they may run.
#pragma once

#include <string>

#include "agent/features/hooks/invocation.h"
#include "agent/features/hooks/scheduler.h"
#include "agent/runtime/node_driver.h"

namespace muster {

// Describes this agent for a hook's environment variables. The node need not exist yet.
hooks::Caller hook_caller(const NodeDriver& driver, const Bytes& name, const std::string& api_path);

// Evaluates the conditions that a hook can require. `is_candidate` is whether this agent is
// configured to vote.
hooks::Conditions hook_conditions(const NodeDriver& driver, bool is_candidate,
                                  const std::vector<hooks::Spec>& specs);

}  // namespace muster
