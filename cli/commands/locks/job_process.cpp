#include "cli/commands/locks/job_process.h"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <optional>

#include "agent/platform/process/group_witness.h"
#include "agent/platform/process/job_control.h"
#include "agent/platform/process/program.h"
#include "swim/base/errno_text.h"

namespace muster::cli {

namespace {

// Holds all signals back for its lifetime, and discards those that are left at the end.
class BlockedSignals {
public:
    BlockedSignals() {
        sigfillset(&all_);
        pthread_sigmask(SIG_SETMASK, &all_, &before_);
    }
    ~BlockedSignals() {
        const timespec no_wait{};
        while (sigtimedwait(&all_, nullptr, &no_wait) > 0) {
        }
        restore();
    }
    BlockedSignals(const BlockedSignals&) = delete;
    BlockedSignals& operator=(const BlockedSignals&) = delete;

    void restore() const { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }
    siginfo_t wait() const {
        siginfo_t info{};
        while (sigwaitinfo(&all_, &info) < 0) {
        }
        return info;
    }

private:
    sigset_t all_{};
    sigset_t before_{};
};

// Finds out who else got a signal. One idle child stays in this process group, and one is outside
// it, where only a sender that signals every process reaches it, as systemd does.
class SignalWitnesses {
public:
    enum class Reach : std::uint8_t { OnlyThisProcess, Group, AllProcesses };

    // REQUIRES: all signals are blocked.
    SignalWitnesses() {
        inside_.start();
        outside_.start();
        if (outside_.pid() > 0)
            setpgid(outside_.pid(), outside_.pid());
    }
    ~SignalWitnesses() {
        outside_.stop();
        inside_.stop();
    }
    SignalWitnesses(const SignalWitnesses&) = delete;
    SignalWitnesses& operator=(const SignalWitnesses&) = delete;

    // systemd signals a unit's main process first, and then the others one by one, so this waits
    // for a moment.
    Reach reach_of(int signal) const {
        constexpr int reply_timeout_ms = 1000;
        constexpr int spread_time_ms = 200;
        // A SIGCONT during the wait would erase the witnesses' record of Ctrl-Z.
        if (!std::ranges::contains(process::job_control_signals, signal))
            poll(nullptr, 0, spread_time_ms);
        const bool reached_group = inside_.received(signal, reply_timeout_ms);
        const bool reached_all = outside_.received(signal, reply_timeout_ms);
        if (!reached_group && !reached_all)
            return Reach::OnlyThisProcess;
        process::take_pending(signal);  // the witnesses have merged a repeat with this one
        return reached_all ? Reach::AllProcesses : Reach::Group;
    }

private:
    process::GroupWitness inside_;
    process::GroupWitness outside_;
};

bool is_stop_pending() {
    sigset_t pending;
    sigpending(&pending);
    return std::ranges::any_of(process::job_control_signals,
                               [&](int signal) { return sigismember(&pending, signal) == 1; });
}

class JobProcess {
public:
    Result<void> start(const process::SupervisedCommand& command) {
        const pid_t parent = getpid();
        pid_ = fork();
        if (pid_ < 0)
            return Error{"cannot start a process: " + errno_text(errno)};
        if (pid_ == 0) {
            prctl(PR_SET_PDEATHSIG, SIGKILL);
            signals_.restore();
            if (getppid() == parent)
                (void)process::exec_unsupervised(command);
            _exit(process::cannot_execute);
        }
        sigpending(&early_);
        return {};
    }

    JobExit wait() {
        for (;;) {
            const siginfo_t info = signals_.wait();
            if (info.si_signo == SIGCONT)
                stop_request_ = 0;
            if (const std::optional<JobExit> end = reap())
                return *end;
            if (info.si_signo == process::command_stopped_signal && info.si_pid == getpid()) {
                process::follow_stop(info.si_int);
                continue;
            }
            if (info.si_signo != SIGCHLD)
                forward(info.si_signo);
            if (std::ranges::contains(process::job_control_signals, info.si_signo))
                stop_request_ = info.si_signo;
            // The shell sees only this process, so it must stop when Ctrl-Z has stopped the job.
            if (is_stopped_ && stop_request_ != 0)
                process::report_stop(getpid(), pid_, std::exchange(stop_request_, 0));
        }
    }

private:
    // As the first process of a container, this one also inherits the job's orphans.
    std::optional<JobExit> reap() {
        int status = 0;
        for (pid_t child = 0; (child = waitpid(getpid() == 1 ? -1 : pid_, &status,
                                               WNOHANG | WUNTRACED | WCONTINUED)) > 0;) {
            if (child != pid_)
                continue;
            if (WIFEXITED(status))
                return JobExit{WEXITSTATUS(status)};
            if (WIFSIGNALED(status))
                return JobExit{process::signalled_status + WTERMSIG(status), WTERMSIG(status)};
            is_stopped_ = WIFSTOPPED(status);
            if (is_stopped_ && WSTOPSIG(status) != SIGSTOP && process::has_terminal())
                stop_request_ = WSTOPSIG(status);
        }
        return std::nullopt;
    }

    void forward(int signal) {
        using enum SignalWitnesses::Reach;
        const SignalWitnesses::Reach reach = witnesses_.reach_of(signal);
        // A later stop signal overrides SIGCONT, and has erased the witnesses' record of it.
        if (signal == SIGCONT && is_stop_pending())
            return;
        const pid_t group = getpgid(pid_);
        if (reach == OnlyThisProcess || sigismember(&early_, signal) == 1)
            kill(pid_, signal);
        else if (reach == Group && group > 1 && group != getpgrp())
            kill(-group, signal);  // the job has made its own group, as timeout(1) does
        sigdelset(&early_, signal);
    }

    const BlockedSignals signals_;
    const SignalWitnesses witnesses_;
    pid_t pid_ = -1;
    sigset_t early_{};      // these arrived before the job existed
    int stop_request_ = 0;  // a job control signal that this process has not followed yet
    bool is_stopped_ = false;
};

}  // namespace

Result<JobExit> run_job(const process::SupervisedCommand& command) {
    JobProcess job;
    if (auto started = job.start(command); !started)
        return started.error();
    return job.wait();
}

void die_like(const JobExit& end) {
    if (end.signal == 0)
        return;
    prctl(PR_SET_DUMPABLE, 0);  // only the job's core dump is of use
    std::signal(end.signal, SIG_DFL);
    raise(end.signal);
}

}  // namespace muster::cli
