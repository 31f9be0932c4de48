// KillSwitch makes the kernel send SIGKILL to a process group when the owner of the switch exits,
// even if the owner was killed.
//
// It is a pipe whose two ends are both held by the owner and use signal-driven I/O, with SIGKILL as
// the signal. Whichever end the kernel closes first triggers the other. Unlike PR_SET_PDEATHSIG,
// this reaches a whole group, and a process cannot lose it by changing its user. The kernel signals
// only processes of the user that armed the switch, unless that user is root.
#pragma once

#include <sys/types.h>

#include <map>

namespace muster::process {

class KillSwitch {
public:
    KillSwitch();
    // Triggers the switch, unless a forked child still has a copy. Copies are closed on exec.
    ~KillSwitch();
    KillSwitch(const KillSwitch&) = delete;
    KillSwitch& operator=(const KillSwitch&) = delete;

    // Aims the switch at a process, or like kill() at the group `-target`, which its leader may
    // also create later. A forked child may call this for its parent. Returns false on failure.
    bool arm(pid_t target) const;

private:
    int ends_[2] = {-1, -1};
};

// One switch for each descendant of the caller, for a command that shares its process group with
// processes that must not be killed.
class DescendantKillSwitches {
public:
    // Covers the present descendants: at most 256, and with at most half of the descriptor limit.
    void update();

private:
    std::map<pid_t, KillSwitch> switches_;
};

}  // namespace muster::process
