#include "agent/platform/os/inherited.h"

#include <fcntl.h>
#include <unistd.h>

#include <csignal>
#include <initializer_list>

namespace muster::os {

void repair_inherited_state() {
    std::signal(SIGCHLD, SIG_DFL);
    // open() returns the lowest free descriptor, which is the closed one. It is opened in the
    // opposite direction, so that using it still fails.
    for (const int standard : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
        if (fcntl(standard, F_GETFD) < 0)
            (void)open("/dev/null", standard == STDIN_FILENO ? O_WRONLY : O_RDONLY);
}

}  // namespace muster::os
