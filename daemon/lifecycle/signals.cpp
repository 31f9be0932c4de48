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
    struct sigaction interrupt {};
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

Signals::Taken Signals::take() const {
    Taken taken;
    signalfd_siginfo one{};
    while (read(fd_, &one, sizeof one) == static_cast<ssize_t>(sizeof one)) {
        if (one.ssi_signo == SIGHUP)
            taken.reload = true;
        else
            taken.ends.push_back(one.ssi_signo == SIGUSR1 ? EndingWish::Restart : EndingWish::End);
    }
    return taken;
}

}  // namespace muster
