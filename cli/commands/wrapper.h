// What `muster lock`, `run` and `service run` share, so that a command's caller sees it behave as
// it does without them: signals, job control and the way it exits.
//
// Thread safety: use only in a single-threaded process.
#pragma once

#include <string>

#include "agent/platform/process/job_control.h"
#include "agent/platform/process/supervisor.h"
#include "cli/context.h"
#include "cli/flag_set.h"
#include "cli/termination_signals.h"

namespace muster::cli {

// How `muster` exits after it has run a user's command, or has decided not to.
struct RunExit {
    int status = 0;
    std::string message = {};  // empty unless there is something to explain
    bool ctrl_c = false;       // die of SIGINT, because only that makes bash stop a script
};

// Prints the error or the message, if there is one, and returns the exit code or dies of SIGINT.
ExitStatus report_exit(const Context& context, const Result<RunExit>& result);

// Takes a pending signal and returns how to exit because of it, or nullopt if there is none.
std::optional<RunExit> take_exit_signal(const TerminationSignals& signals);

// Declares --wait-children and --signal-all. They conflict with the flag `excluded`, if given.
void declare_child_flags(FlagSet& flags, process::ChildPolicy& policy,
                         std::string_view excluded = {});

// Receives the signals that are meant for a running command. That includes ignored ones, as under
// nohup, because the command may install a handler.
class WrapperSignals {
public:
    WrapperSignals();
    ~WrapperSignals();
    WrapperSignals(const WrapperSignals&) = delete;
    WrapperSignals& operator=(const WrapperSignals&) = delete;

    int descriptor() const { return signals_.descriptor(); }
    // Returns the next signal for the command, or 0. If job control has stopped the command, this
    // process stops here until the command continues.
    int take();
    // Waits for one event or the deadline, and forwards a signal. Returns true if the supervisor's
    // report can be read.
    bool wait(const process::SupervisedProcess& command, Deadline deadline);
    // Returns how to exit after a command that did not lose its lease.
    RunExit exit_like(const process::CommandExit& end);

private:
    TerminationSignals signals_{SIGTERM, SIGINT,  SIGHUP,   SIGQUIT,
                                SIGUSR1, SIGUSR2, SIGWINCH, process::command_stopped_signal};
    bool got_ctrl_c_ = false;
    bool main_had_exited_ = false;  // before any Ctrl-C
};

}  // namespace muster::cli
