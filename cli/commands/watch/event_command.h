// EventCommand runs the command of `muster watch` or `muster services --watch`, one run at a time,
// each in its own process group.
//
// While it exists, SIGTERM, SIGINT and SIGHUP do not terminate this process. stop_requested()
// reports them instead.
//
// Thread safety: use it from one thread. Its methods block.
#pragma once

#include <string>

#include "agent/platform/process/child.h"
#include "cli/context.h"
#include "cli/termination_signals.h"
#include "swim/base/time.h"

namespace muster::cli {

class EventCommand {
public:
    struct Outcome {
        bool started = true;  // false if no process could be created
        Result<void> result;
    };
    static constexpr auto grace = std::chrono::seconds(2);  // from SIGTERM to SIGKILL

    // Runs the command until it exits. After the timeout or a termination signal, sends SIGTERM to
    // it and its descendants, and then SIGKILL to its group after the grace period or another
    // signal. The first signal leaves the command `shutdown_grace` to finish by itself. A command
    // that was sent SIGTERM has failed, whatever its exit code is.
    Outcome run(const process::Command& command, Duration timeout, Duration shutdown_grace = {});
    // Waits until `descriptor` is readable, the deadline passes or a termination signal arrives.
    // `descriptor` may be -1.
    void wait(int descriptor, Deadline deadline);
    bool stop_requested() const { return stop_requested_; }
    // Returns a descriptor that is readable while a termination signal is pending. wait() takes it.
    int signal_descriptor() const { return signals_.descriptor(); }

private:
    TerminationSignals signals_;
    bool stop_requested_ = false;
};

// Returns this process's environment without the variables that are reserved for hooks.
std::vector<std::string> inherited_environment();

}  // namespace muster::cli
