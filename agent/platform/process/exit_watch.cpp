#include "agent/platform/process/exit_watch.h"

#include <fcntl.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <memory>
#include <system_error>

#include "agent/platform/os/signals.h"

namespace muster::process {

namespace {

os::Descriptor watch_exit_with_thread(pid_t pid) {
    os::Descriptor exited(eventfd(0, EFD_CLOEXEC));
    if (!exited)
        return {};
    // The thread has its own descriptor, because it may outlive the caller's.
    const auto copy = std::make_shared<os::Descriptor>(fcntl(exited.get(), F_DUPFD_CLOEXEC, 0));
    if (!*copy)
        return {};
    try {
        os::start_thread_without_signals([pid, copy] {
            siginfo_t info{};
            while (waitid(P_PID, static_cast<id_t>(pid), &info, WEXITED | WNOWAIT) != 0 &&
                   errno == EINTR) {
            }
            eventfd_write(copy->get(), 1);
        }).detach();
    } catch (const std::system_error& error) {
        errno = error.code().value();
        return {};
    }
    return exited;
}

}  // namespace

os::Descriptor watch_exit(pid_t pid) {
    // Uses the raw system call, because glibc 2.36 declares pidfd_open() without extern "C".
    os::Descriptor pidfd(static_cast<int>(syscall(SYS_pidfd_open, pid, 0U)));
    if (pidfd)
        return pidfd;
    return watch_exit_with_thread(pid);
}

}  // namespace muster::process
