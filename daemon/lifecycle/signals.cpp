#include "daemon/lifecycle/signals.h"

#include <signal.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

namespace muster {

Signals::Signals() {
    // A closed log pipe or client connection must not kill the daemon.
    signal(SIGPIPE, SIG_IGN);
    // Neither must the file size limit. The write fails, as it does on a full disk.
    signal(SIGXFSZ, SIG_IGN);
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGTERM);
    // A shell script starts background jobs with SIGINT ignored. Keep ignoring it in that case.
    struct sigaction interrupt{};
    sigaction(SIGINT, nullptr, &interrupt);
    if (interrupt.sa_handler != SIG_IGN)
        sigaddset(&set, SIGINT);
    sigaddset(&set, SIGUSR1);
    sigaddset(&set, SIGHUP);
    sigprocmask(SIG_BLOCK, &set, nullptr);  // NOLINT(concurrency-mt-unsafe): before any thread
    fd_ = signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
    if (fd_ < 0)
        throw std::system_error(errno, std::generic_category(), "cannot listen for signals");
}

Signals::~Signals() {
    close(fd_);
}

Signals::Received Signals::take() const {
    Received received;
    signalfd_siginfo info{};
    while (read(fd_, &info, sizeof info) == static_cast<ssize_t>(sizeof info)) {
        if (info.ssi_signo == SIGHUP) {
            received.reload = true;
        } else {
            received.shutdown_requests.push_back(
                info.ssi_signo == SIGUSR1 ? ShutdownRequest::Restart : ShutdownRequest::Stop);
        }
    }
    return received;
}

}  // namespace muster
