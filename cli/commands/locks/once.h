// `muster once`: runs a job on at most one member in each period.
#pragma once

#include <string>
#include <vector>

#include "cli/commands/locks/period.h"
#include "cli/context.h"
#include "swim/base/time.h"

namespace muster::cli {

struct OnceOptions {
    std::string name;
    std::vector<std::string> command;
    JobSchedule schedule{};
    Duration wait{};  // how long to try to reach the leader
};

// Claims the current period. If that succeeds, runs the command and stores its exit code with the
// claim.
ExitStatus run_once(const Context& context, const OnceOptions& options);

}  // namespace muster::cli
