// Makes a guard (supervisor.h) stop and continue with its command. A shell sees only the guard, so
// Ctrl-Z would otherwise not return the prompt.
//
// The guard keeps the stop signals blocked, because a command that ignores Ctrl-Z still needs its
// lease renewed. The supervisor reports that the command has stopped, and the guard then stops
// itself.
//
// Thread safety: use only in a single-threaded process.
#pragma once

#include <sys/types.h>

#include <array>
#include <csignal>

namespace muster::process {

inline constexpr std::array job_control_signals = {SIGTSTP, SIGTTIN, SIGTTOU};
// The signal that carries a supervisor's report.
inline constexpr int command_stopped_signal = SIGURG;

void block_job_control();
// Discards the job control signals that are pending.
void discard_job_control();

// Reports to `guard` that `stop_signal`, a job control signal, has stopped `command`.
void report_stop(pid_t guard, pid_t command, int stop_signal);

// Stops this process until it is continued, if the command is still stopped. `report` is the
// value that came with command_stopped_signal. REQUIRES: that signal is blocked, and
// block_job_control() has been called.
void follow_stop(int report);

}  // namespace muster::process
