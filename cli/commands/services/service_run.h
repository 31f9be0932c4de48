// `muster service run`, which offers an instance of a service while a command runs.
#pragma once

#include <string>
#include <vector>

#include "agent/frontends/api/protocol/local_services.h"
#include "cli/commands/services/readiness.h"
#include "cli/commands/wrapper.h"
#include "cli/context.h"

namespace muster::cli {

// Runs `command` under a supervisor (agent/platform/process/supervisor.h) and returns its exit
// code. After a termination signal, detaches the instance and waits for `linger` before it passes
// the signal on. By default it waits until no host sends requests, also by a ring.
ExitStatus run_service(const Context& context, const api::ServiceAttachRequest& request,
                       const Readiness& readiness, const std::vector<std::string>& command,
                       std::optional<Duration> linger, const process::ChildPolicy& children);

}  // namespace muster::cli
