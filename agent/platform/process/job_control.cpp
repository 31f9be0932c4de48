#include "agent/platform/process/job_control.h"

#include <algorithm>

#include "agent/platform/process/descendants.h"
#include "agent/platform/process/group_witness.h"

namespace muster::process {

namespace {

// Lets a signal that raise() has left pending stop this process, and returns with it still blocked.
//
// Unblocking it for a moment is not enough. After `bg`, the terminal can send it again before this
// process runs, and the shell would then see the job stop before the command has. Linux delivers
// raised signals before those from other processes, in the order of their numbers. So a second
// raised signal comes directly after the stop, and its handler's mask holds back all others.
void deliver_raised(int stop_signal) {
    static_assert(command_stopped_signal > SIGTTOU);
    struct sigaction resume{};
    resume.sa_handler = [](int) {};
    sigfillset(&resume.sa_mask);
    sigaction(command_stopped_signal, &resume, nullptr);
    raise(command_stopped_signal);

    sigset_t others;
    sigfillset(&others);
    sigdelset(&others, stop_signal);
    sigdelset(&others, command_stopped_signal);
    sigsuspend(&others);  // NOLINT(concurrency-mt-unsafe): one thread
}

}  // namespace

void block_job_control() {
    sigset_t set;
    sigemptyset(&set);
    for (const int signal : job_control_signals)
        sigaddset(&set, signal);
    pthread_sigmask(SIG_BLOCK, &set, nullptr);
}

void discard_job_control() {
    for (const int signal : job_control_signals)
        take_pending(signal);
}

// A pid has at most 22 bits, so both numbers fit into the signal's value.
void report_stop(pid_t guard, pid_t command, int stop_signal) {
    sigqueue(guard, command_stopped_signal, {.sival_int = command * NSIG + stop_signal});
}

void follow_stop(int report) {
    const pid_t command = report / NSIG;
    const int stop_signal = report % NSIG;
    // Any process may send SIGURG.
    if (!std::ranges::contains(job_control_signals, stop_signal))
        return;
    // The command may have been continued since the report. This order leaves no gap: the check
    // notices an earlier SIGCONT, and a later one cancels the raised signal.
    raise(stop_signal);
    if (may_be_stopped(command))
        deliver_raised(stop_signal);
    else
        take_pending(stop_signal);
}

}  // namespace muster::process
