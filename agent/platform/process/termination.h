// Termination sends SIGTERM to a command's process group, and to the groups that its descendants
// have moved to, as under timeout(1) or su(1).
//
// The descendants must be found before the first signal, while their parents still live. That
// search grows with the command's processes, so it runs in a thread and cannot delay an event loop.
//
// Thread safety: use each Termination from one thread.
#pragma once

#include <sys/types.h>

#include <atomic>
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
    // Waits until the signals have been sent.
    ~Termination();
    Termination(const Termination&) = delete;
    Termination& operator=(const Termination&) = delete;

    // Returns true if no process is left in any of the groups. Scans every process in /proc.
    bool is_complete() const;

private:
    void run(pid_t leader);

    std::vector<pid_t> groups_;  // belongs to the thread until `has_groups_` is set
    std::atomic<bool> has_groups_ = false;
    std::thread thread_;
};

}  // namespace muster::process
