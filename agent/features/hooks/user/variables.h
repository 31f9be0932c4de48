// The variables that an agent may pass to a hook with `user`. They are those of muster-hooks(7),
// except MUSTER_API and MUSTER_HOOK, which come from root's configuration. Pure.
//
// A rule for the prefix would admit MUSTER_CONFIG. Values with a documented form are checked too,
// because scripts rely on it. For example, bash executes a value inside `[[ $MUSTER_SEQ -gt 1 ]]`.
#pragma once

#include <string>
#include <vector>

#include "swim/base/result.h"

namespace muster::hooks {

// Returns the entries of an Invocation's environment that describe the event and the agent.
std::vector<std::string> event_variables(std::vector<std::string> environment);

// Fails unless each "NAME=VALUE" entry has such a name and a valid value, and no name occurs twice.
Result<void> check_event_variables(const std::vector<std::string>& environment);

}  // namespace muster::hooks
