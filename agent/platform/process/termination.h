// Termination sends SIGTERM to a command's process group, and to the groups that its descendants
// have moved to, as under timeout(1) or su(1). The other groups get it when the command's own
// process has exited. Until then, the command may be stopping them itself, and a second signal
// would interrupt their clean-up.
//
// The descendants must be found before the first signal, while their parents still live. That
// search grows with the command's processes, so it runs in a thread and cannot delay an event loop.
//
// Thread safety: use each Termination from one thread.
#pragma once

#include <sys/types.h>

#include <atomic>
#include <optional>
#include <thread>
#include <vector>

namespace muster::process {

// Sends SIGTERM to each process group, and continues it so that a stopped process can react.
void terminate_groups(const std::vector<pid_t>& groups);

class Termination {
public:
    // Returns at once, unless no thread can be started.
    // REQUIRES: `leader` leads a process group, and is not reaped while this object exists.
    explicit Termination(pid_t leader);
    // Waits for the search to end.
    ~Termination();
    Termination(const Termination&) = delete;
    Termination& operator=(const Termination&) = delete;

    // Call once, when the leader has exited or has been killed.
    void on_leader_gone() { signal_others_when_ready(); }
    // Returns true if no process is left in any of the groups. It is cheap to poll, because it
    // scans /proc again only when the process that it found last has exited.
    bool is_complete();

private:
    void run();
    void signal_others_when_ready();

    const pid_t leader_;
    std::vector<pid_t> other_groups_;  // belongs to the thread until the search has ended
    std::atomic<int> awaited_ = 2;     // the end of the search, and that of the leader
    std::optional<pid_t> survivor_;
    std::thread thread_;
};

}  // namespace muster::process
