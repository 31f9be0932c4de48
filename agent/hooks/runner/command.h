// A hook's run as a command: its program, its directory, and an environment made of this process's
// own, of what the call gives and of what the hook is configured with.
#pragma once

#include "agent/hooks/invocation.h"
#include "agent/hooks/spec.h"
#include "agent/process/child.h"

namespace muster::hooks {

process::Command command_for(const Spec& spec, Given given);

}  // namespace muster::hooks
