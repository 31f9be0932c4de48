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

Termination::Termination(pid_t leader) : leader_(leader) {
    try {
        thread_ = os::start_thread_without_signals([this] { run(); });
    } catch (const std::system_error&) {
        run();  // the command may have exhausted the process limit
    }
}

Termination::~Termination() {
    if (thread_.joinable())
        thread_.join();
}

bool Termination::is_complete() {
    if (awaited_ > 0 || (survivor_ && is_running(*survivor_)))
        return false;
    std::vector<pid_t> groups = other_groups_;
    groups.push_back(leader_);
    survivor_ = find_running_in(groups);
    return !survivor_;
}

void Termination::run() {
    other_groups_ = groups_below(leader_);
    signal_others_when_ready();
    terminate_groups({leader_});
}

void Termination::signal_others_when_ready() {
    if (--awaited_ == 0)
        terminate_groups(other_groups_);
}

}  // namespace muster::process
