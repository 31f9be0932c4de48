// Builds the command for one run of a hook. Its environment is the agent's own, without reserved
// and systemd variables, overlaid with the invocation's. A Serf event handler also inherits the
// agent's SERF_* variables.
#pragma once

#include "agent/features/hooks/invocation.h"
#include "agent/features/hooks/spec.h"
#include "agent/platform/process/child.h"

namespace muster::hooks {

process::Command make_command(const Spec& spec, Invocation invocation);

}  // namespace muster::hooks
