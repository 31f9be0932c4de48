// GroupWitness finds out whether a signal was sent to a whole process group, as by Ctrl-C or
// `kill %1`, or to one of its processes. The kernel does not tell the receiver. The witness is an
// idle child process that stays in the group, so it gets only the first kind.
//
// Thread safety: use only in a single-threaded process.
#pragma once

#include <sys/types.h>

#include "agent/platform/os/descriptor.h"

namespace muster::process {

// Discards `signal` if it is pending, and returns true if it was. REQUIRES: it is blocked.
bool take_pending(int signal);

class GroupWitness {
public:
    // Starts the child in the caller's present group. It dies with the caller. If it cannot be
    // started, received() returns false. REQUIRES: all signals are blocked.
    void start();
    // Returns true if the group got `signal` since the last call for that signal. Returns false if
    // the child does not reply in time.
    bool received(int signal, int timeout_ms) const;
    // Kills the child and reaps it.
    void stop();
    // Call this for each child that the caller has reaped.
    void on_reaped(pid_t pid) { pid_ = pid == pid_ ? -1 : pid_; }
    pid_t pid() const { return pid_; }

private:
    pid_t pid_ = -1;
    os::Descriptor socket_;
};

}  // namespace muster::process
