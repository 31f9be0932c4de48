#include "agent/platform/process/kill_switch.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <iterator>

#include "agent/platform/process/descendants.h"

namespace muster::process {

KillSwitch::KillSwitch() {
    (void)!pipe2(ends_, O_CLOEXEC);  // on failure the ends stay invalid, and arm() fails
}

KillSwitch::~KillSwitch() {
    for (const int end : ends_)
        if (end >= 0)
            close(end);
}

bool KillSwitch::arm(pid_t target) const {
    return std::ranges::all_of(ends_, [&](int end) {
        return fcntl(end, F_SETOWN, target) == 0 && fcntl(end, F_SETSIG, SIGKILL) == 0 &&
               fcntl(end, F_SETFL, O_ASYNC) == 0;
    });
}

void DescendantKillSwitches::update() {
    // A scan can miss a live process, and dropping its switch would kill it.
    std::erase_if(switches_, [](const auto& each) { return getpgid(each.first) < 0; });
    const auto limit = std::min<std::size_t>(256, static_cast<std::size_t>(getdtablesize()) / 4);
    for (const pid_t pid : own_descendants())
        if (switches_.size() < limit && !switches_.contains(pid))
            switches_[pid].arm(pid);
}

}  // namespace muster::process
