#include "agent/process/kill_switch.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <iterator>

namespace muster::process {

KillSwitch::KillSwitch() {
    (void)!pipe2(ends_, O_CLOEXEC);  // on failure the ends stay invalid, and arm() fails
}

KillSwitch::~KillSwitch() {
    for (const int end : ends_)
        if (end >= 0)
            close(end);
}

bool KillSwitch::arm(pid_t leader) const {
    const f_owner_ex group{F_OWNER_PGRP, leader};
    return std::all_of(std::begin(ends_), std::end(ends_), [&](int end) {
        return fcntl(end, F_SETOWN_EX, &group) == 0 && fcntl(end, F_SETSIG, SIGKILL) == 0 &&
               fcntl(end, F_SETFL, O_ASYNC) == 0;
    });
}

}  // namespace muster::process
