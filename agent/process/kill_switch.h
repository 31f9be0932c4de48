// KillSwitch makes the kernel send SIGKILL to a process group when the owner of the switch exits,
// even if the owner was killed.
//
// It is a pipe whose two ends are both held by the owner and use signal-driven I/O, with SIGKILL as
// the signal. Whichever end the kernel closes first triggers the other. Unlike PR_SET_PDEATHSIG,
// this reaches a whole group, and a process cannot lose it by changing its user. The kernel signals
// only processes of the user that armed the switch, unless that user is root.
#pragma once

#include <sys/types.h>

namespace muster::process {

class KillSwitch {
public:
    KillSwitch();
    // Triggers the switch, unless a forked child still has a copy. Copies are closed on exec.
    ~KillSwitch();
    KillSwitch(const KillSwitch&) = delete;
    KillSwitch& operator=(const KillSwitch&) = delete;

    // Aims the switch at the group with the id `leader`, which that process may also create later.
    // A forked child may call this for its parent. Returns false on failure.
    bool arm(pid_t leader) const;

private:
    int ends_[2] = {-1, -1};
};

}  // namespace muster::process
