// SIGTERM, SIGINT and SIGHUP as something to be read, for whoever has something to put right before
// it ends: a child process, a terminal. For one thread; others that are started meanwhile get none.
#pragma once

#include <sys/signalfd.h>
#include <unistd.h>

#include <csignal>
#include <initializer_list>

namespace muster::cli {

// The signals are as they were again at the end. One that is ignored, as under nohup or behind `&`,
// asks for nothing: blocked, it would be read all the same.
class TerminationSignals {
public:
    // `others`: signals that are to be read as well.
    TerminationSignals(std::initializer_list<int> others = {}) {
        sigset_t set;
        sigemptyset(&set);
        for (const int signal : {SIGTERM, SIGINT, SIGHUP}) {
            struct sigaction now {};
            sigaction(signal, nullptr, &now);
            if (now.sa_handler != SIG_IGN)
                sigaddset(&set, signal);
        }
        for (const int signal : others)
            sigaddset(&set, signal);
        sigprocmask(SIG_BLOCK, &set, &before_);  // NOLINT(concurrency-mt-unsafe): one thread
        descriptor_ = signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
    }
    ~TerminationSignals() {
        close(descriptor_);
        sigprocmask(SIG_SETMASK, &before_, nullptr);  // NOLINT(concurrency-mt-unsafe)
    }
    TerminationSignals(const TerminationSignals&) = delete;
    TerminationSignals& operator=(const TerminationSignals&) = delete;

    int descriptor() const { return descriptor_; }
    // The signal; 0: none.
    int take() const {
        signalfd_siginfo signal{};
        return read(descriptor_, &signal, sizeof signal) == sizeof signal
                   ? static_cast<int>(signal.ssi_signo)
                   : 0;
    }

private:
    sigset_t before_{};
    int descriptor_ = -1;
};

}  // namespace muster::cli
