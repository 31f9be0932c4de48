// The runner is the root process that runs an agent's hooks with `user`, outside the agent's
// sandbox (docs/internals/runner.md). It serves one connection, with the hooks that it was given at
// its start.
#pragma once

#include <string>
#include <vector>

#include "agent/features/hooks/spec.h"
#include "agent/platform/os/descriptor.h"
#include "swim/base/notice.h"
#include "swim/base/result.h"

namespace muster::hooks {

struct RunnerConfig {
    std::string config_file;
    std::vector<Spec> hooks;  // those with `user`
    std::string api;          // the hooks' MUSTER_API
    std::string results;      // the directory of the result files, which only root can change
    LogFn log;
};

// Runs hooks for the agent on `connection`. Returns once no hook is running, and either the
// connection has ended or `stop` has become readable. A malformed request ends the connection, and
// is returned as an error.
Result<void> serve_user_hooks(const RunnerConfig& config, os::Descriptor connection, int stop);

}  // namespace muster::hooks
