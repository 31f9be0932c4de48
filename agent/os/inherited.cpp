#include "agent/os/inherited.h"

#include <fcntl.h>
#include <unistd.h>

#include <csignal>
#include <initializer_list>

namespace muster::process {

void mend_inherited() {
    std::signal(SIGCHLD, SIG_DFL);
    // Each is the lowest that is free. Its use fails as before: it is open for the other direction.
    for (const int standard : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
        if (fcntl(standard, F_GETFD) < 0)
            (void)open("/dev/null", standard == STDIN_FILENO ? O_WRONLY : O_RDONLY);
    }
}

}  // namespace muster::process
