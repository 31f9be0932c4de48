// Finds the processes of a command that the caller may not signal. That usually means that they
// have changed their user, for example through sudo.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

namespace muster::process {

// Returns the caller's descendants for which kill() fails with EPERM, omitting `excluded` and their
// descendants.
std::vector<pid_t> unsignallable_descendants(const std::vector<pid_t>& excluded = {});

// Returns text such as "process 12 (sleep)" or "processes 12 (sh), 13 (sleep) and 40 more".
std::string describe_processes(const std::vector<pid_t>& pids);

// Returns the error message for processes that are still running after SIGKILL was refused.
std::string survivors_text(const std::vector<pid_t>& pids);

}  // namespace muster::process
