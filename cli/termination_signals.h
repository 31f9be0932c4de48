// TerminationSignals turns SIGTERM, SIGINT and SIGHUP into a readable descriptor, for commands that
// must stop a child process or restore the terminal before they exit.
//
// Thread safety: construct it before starting other threads, so that they inherit the signal mask.
#pragma once

#include <sys/signalfd.h>
#include <unistd.h>

#include <csignal>
#include <initializer_list>

namespace muster::cli {

// The destructor restores the signal mask. A signal that is ignored, as under nohup or after `&`,
// is not blocked, because a blocked signal would be read even though it is ignored.
class TerminationSignals {
public:
    // `others` lists further signals to read.
    TerminationSignals(std::initializer_list<int> others = {}) {
        sigset_t set;
        sigemptyset(&set);
        for (const int signal : {SIGTERM, SIGINT, SIGHUP}) {
            struct sigaction now{};
            sigaction(signal, nullptr, &now);
            if (now.sa_handler != SIG_IGN)
                sigaddset(&set, signal);
        }
        for (const int signal : others)
            sigaddset(&set, signal);
        sigprocmask(SIG_BLOCK, &set, &old_mask_);  // NOLINT(concurrency-mt-unsafe): one thread
        descriptor_ = signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
    }
    ~TerminationSignals() {
        close(descriptor_);
        sigprocmask(SIG_SETMASK, &old_mask_, nullptr);  // NOLINT(concurrency-mt-unsafe)
    }
    TerminationSignals(const TerminationSignals&) = delete;
    TerminationSignals& operator=(const TerminationSignals&) = delete;

    int descriptor() const { return descriptor_; }
    // Consumes a pending signal and returns its number, or returns 0 if there is none.
    int take() const {
        signalfd_siginfo signal{};
        if (read(descriptor_, &signal, sizeof signal) != sizeof signal)
            return 0;
        last_ = signal;
        return static_cast<int>(signal.ssi_signo);
    }
    // Returns true if the last signal taken was a SIGINT from the terminal.
    bool was_ctrl_c() const { return last_.ssi_signo == SIGINT && last_.ssi_code == SI_KERNEL; }
    // Returns the value that sigqueue(3) attached to the last signal taken, or 0.
    int value() const { return last_.ssi_int; }

private:
    sigset_t old_mask_{};
    int descriptor_ = -1;
    mutable signalfd_siginfo last_{};
};

}  // namespace muster::cli
