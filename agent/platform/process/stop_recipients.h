// Decides which of a command's processes get a request to stop: SIGTERM, SIGINT or SIGQUIT.
//
// A server stops its own workers, often in a particular order, so only the server gets the request.
// A shell does not forward it, and runs a trap only after its foreground child has exited. The
// children of a shell therefore get the request too, and the same rule applies to each of them.
//
// One exception is a child that reads the shell's own output, as after `exec > >(tee log)`. Without
// that reader, the trap would die of SIGPIPE. The reader exits at the end of its input.
//
// The other is a background job of a shell that catches the signal. Such a job does not delay the
// trap, and the trap may stop it in its own way.
#pragma once

#include <sys/types.h>

#include <string_view>
#include <vector>

namespace muster::process {

// Returns true if a program with this path or argv[0] is a shell.
bool is_shell_name(std::string_view program);

// Returns `main` and its descendants that must get a request to stop. A shell precedes its
// children, so that it has the signal before it could start its next command. Call this before
// sending any signal, or the result may include the commands of a trap.
std::vector<pid_t> stop_recipients(pid_t main);

struct StopPlan {
    std::vector<pid_t> immediate;     // in the order of stop_recipients()
    std::vector<pid_t> left_to_trap;  // background children, without their descendants
};

// Like stop_recipients(), but sets aside the background children of shells that catch `signal`.
// A child counts as a foreground one when in doubt.
StopPlan plan_stop(pid_t main, int signal);

}  // namespace muster::process
