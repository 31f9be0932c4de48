// Tests when a guard follows its command's stop. The test takes the parts of the supervisor and of
// the shell.
#include "agent/platform/process/job_control.h"

#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch.hpp>

namespace muster::process {
namespace {

// A command and its guard. The guard handles one report and exits.
class Job {
public:
    Job() : command_(fork()) {
        REQUIRE(command_ >= 0);
        while (command_ == 0)
            pause();

        sigset_t reports;
        sigset_t old_mask;
        sigemptyset(&reports);
        sigaddset(&reports, command_stopped_signal);
        pthread_sigmask(SIG_BLOCK, &reports, &old_mask);
        block_job_control();
        guard_ = fork();
        if (guard_ == 0)
            run_guard(reports);
        pthread_sigmask(SIG_SETMASK, &old_mask, nullptr);
        REQUIRE(guard_ > 0);
    }
    ~Job() {
        for (const pid_t pid : {command_, guard_})
            if (pid > 0 && waitpid(pid, nullptr, WNOHANG) == 0 && kill(pid, SIGKILL) == 0)
                waitpid(pid, nullptr, 0);
    }
    Job(const Job&) = delete;
    Job& operator=(const Job&) = delete;

    void stop_command() const {
        kill(command_, SIGSTOP);
        REQUIRE(waitpid(command_, nullptr, WUNTRACED) == command_);
    }
    void continue_command() const { kill(command_, SIGCONT); }
    void kill_command(bool reap) const {
        kill(command_, SIGKILL);
        siginfo_t end{};
        REQUIRE(waitid(P_PID, static_cast<id_t>(command_), &end, WEXITED | (reap ? 0 : WNOWAIT)) ==
                0);
    }
    void signal_guard(int signal) const { kill(guard_, signal); }

    // Reports a stop. Returns the signal that then stops the guard, or 0 if the guard keeps
    // running.
    int report(int stop_signal) {
        report_stop(guard_, command_, stop_signal);
        return next_stop();
    }
    // Returns the signal that next stops the guard, or 0 if the guard exits instead.
    int next_stop() {
        int status = 0;
        REQUIRE(waitpid(guard_, &status, WUNTRACED) == guard_);
        if (WIFSTOPPED(status))
            return WSTOPSIG(status);
        guard_ = -1;
        CHECK(status == 0);
        return 0;
    }

private:
    [[noreturn]] static void run_guard(const sigset_t& reports) {
        // The kernel discards a stop signal that is ignored, or that reaches an orphaned group.
        for (const int signal : {SIGTSTP, SIGTTIN, SIGTTOU})
            std::signal(signal, SIG_DFL);
        setpgid(0, 0);
        siginfo_t report{};
        sigwaitinfo(&reports, &report);
        follow_stop(report.si_value.sival_int);
        _exit(0);
    }

    const pid_t command_;
    pid_t guard_ = -1;
};

TEST_CASE("Job control: a guard stops with the signal that stopped its command") {
    const int signal = GENERATE(SIGTSTP, SIGTTIN, SIGTTOU);
    Job job;
    job.stop_command();
    CHECK(job.report(signal) == signal);
}

TEST_CASE("Job control: a guard that has just been continued waits for the next report") {
    for (int round = 0; round < 20; ++round) {
        Job job;
        job.stop_command();
        REQUIRE(job.report(SIGTTIN) == SIGTTIN);
        // The second signal usually arrives before the guard runs again.
        job.signal_guard(SIGCONT);
        job.signal_guard(SIGTTIN);
        REQUIRE(job.next_stop() == 0);
    }
}

TEST_CASE("Job control: a report that arrives after the command has continued stops nothing") {
    const int signal = GENERATE(SIGTSTP, SIGTTIN, SIGTTOU);
    Job job;
    job.stop_command();
    job.continue_command();
    CHECK(job.report(signal) == 0);
}

TEST_CASE("Job control: a report that arrives after the command has exited stops nothing") {
    const bool reaped = GENERATE(false, true);
    Job job;
    job.stop_command();
    job.kill_command(reaped);
    CHECK(job.report(SIGTTIN) == 0);
}

}  // namespace
}  // namespace muster::process
