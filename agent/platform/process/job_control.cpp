#include "agent/platform/process/job_control.h"

#include <array>

#include "agent/platform/process/descendants.h"
#include "agent/platform/process/group_witness.h"
#include "swim/base/lookup.h"

namespace muster::process {

namespace {

constexpr std::array job_control_signals = {SIGTSTP, SIGTTIN, SIGTTOU};

void mask_job_control(int how) {
    sigset_t set;
    sigemptyset(&set);
    for (const int signal : job_control_signals)
        sigaddset(&set, signal);
    pthread_sigmask(how, &set, nullptr);
}

}  // namespace

void block_job_control() {
    mask_job_control(SIG_BLOCK);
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
    // SIGSTOP alone, as from a debugger, is not job control. If it is the command's response to
    // Ctrl-Z, the terminal's SIGTSTP is pending here already.
    if (is_in(stop_signal, job_control_signals))
        raise(stop_signal);
    // The report can arrive after `fg`, and the shell would then see the job stop a second time.
    // The order leaves no gap: this check notices an earlier SIGCONT, and a later one cancels the
    // pending signal.
    if (!may_be_stopped(command)) {
        take_pending(stop_signal);
        return;
    }
    mask_job_control(SIG_UNBLOCK);
    mask_job_control(SIG_BLOCK);
}

}  // namespace muster::process
