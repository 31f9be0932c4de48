#include "agent/platform/process/termination.h"

#include <csignal>
#include <system_error>

#include "agent/platform/os/signals.h"
#include "agent/platform/process/descendants.h"

namespace muster::process {

void terminate_groups(const std::vector<pid_t>& groups) {
    for (const pid_t group : groups) {
        kill(-group, SIGTERM);
        kill(-group, SIGCONT);
    }
}

Termination::Termination(pid_t leader) {
    try {
        thread_ = os::start_thread_without_signals([this, leader] { run(leader); });
    } catch (const std::system_error&) {
        run(leader);  // the command may have exhausted the process limit
    }
}

Termination::~Termination() {
    if (thread_.joinable())
        thread_.join();
}

bool Termination::is_complete() const {
    return has_groups_ && !has_live_process(groups_);
}

void Termination::run(pid_t leader) {
    groups_ = groups_below(leader);
    // The leader comes first, or a script would start its next step when the current one exits.
    groups_.insert(groups_.begin(), leader);
    has_groups_ = true;
    terminate_groups(groups_);
}

}  // namespace muster::process
