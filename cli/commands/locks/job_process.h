// Runs the command of `muster once` as a child, only to learn how it ends. A job holds no lease, so
// unlike agent/platform/process/supervisor.h, this leaves it in the caller's process group, and
// terminates nothing that it leaves behind.
//
// Thread safety: use only in a single-threaded process.
#pragma once

#include "agent/platform/process/supervisor.h"
#include "swim/base/result.h"

namespace muster::cli {

struct JobExit {
    int code = 0;    // the exit code, or 128 plus `signal`
    int signal = 0;  // that it died of, if any
};

// Waits for the command, and passes on each signal that did not reach it directly. The command is
// killed if this process dies.
Result<JobExit> run_job(const process::SupervisedCommand& command);

// Dies of the signal that the job died of. Returns if there is none.
void die_like(const JobExit& end);

}  // namespace muster::cli
