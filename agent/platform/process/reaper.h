// The reaper is a process between a guard with a terminal and its supervisor. It adopts and kills
// the command's processes if both are killed. A KillSwitch for their process group cannot do that,
// because on a terminal the group also contains the calling script and the rest of the pipeline.
//
// It has its own session, name and command line, so that neither a signal to the shell's job nor
// `pkill -9 -f muster` reaches it.
//
// Thread safety: use only in a single-threaded process.
#pragma once

#include <sys/types.h>

namespace muster::process {

// Like fork(), but the parent becomes the reaper, and the child continues only after that. Both
// have all signals blocked. The child stays in the caller's process group.
pid_t fork_under_reaper();

}  // namespace muster::process
