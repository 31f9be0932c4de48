// One run after the other of the command of `muster watch`, in a process group of its own, to its
// end: by itself, by its time limit, or because we are asked to end.
//
// While this lives SIGTERM, SIGINT and SIGHUP do not end this process: is_asked_to_end() says that
// one has come. Blocking, for one thread.
#pragma once

#include <optional>
#include <string>

#include "agent/process/child.h"
#include "cli/context.h"
#include "cli/termination_signals.h"
#include "swim/base/time.h"

namespace muster::cli {

class EventCommand {
public:
    struct End {
        bool ok = false;
        bool started = true;  // false: it could not even be tried
        std::string why;      // for a person; empty if ok
    };
    // Between the signals that end it.
    static constexpr auto grace = std::chrono::seconds(2);

    // Of a child that is left when we are asked to end: SIGTERM to its group, SIGKILL after the
    // grace or a second signal.
    End run(const process::Command& command, Duration timeout);
    // Until `descriptor` (-1: none) is readable, the deadline, or we are asked to end.
    void wait(int descriptor, Deadline deadline);
    bool is_asked_to_end() const { return asked_; }

private:
    TerminationSignals signals_;
    bool asked_ = false;
};

// What `environ` has, but for names that are hooks' own: those are for us to set.
std::vector<std::string> own_environment();

}  // namespace muster::cli
