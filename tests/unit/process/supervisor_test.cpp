// Tests real processes that run under a lease. All of them must be dead when the lease expires,
// even if the guard or the supervisor is killed.
#include "agent/platform/process/supervisor.h"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <csignal>
#include <string>

#include "agent/platform/os/clock.h"
#include "agent/platform/process/command_cgroup.h"
#include "agent/platform/process/descendants.h"
#include "agent/platform/process/stop_recipients.h"

namespace muster::process {
namespace {

using namespace std::chrono_literals;

constexpr Duration grace = 50ms;

SupervisedCommand shell(const std::string& script) {
    return {{"/bin/sh", "-c", script}, {{"MUSTER_TERM", "7"}}, grace, {.wait = grace}};
}

// Returns the deadlines for a lease that expires after `left`, with a 20 ms margin.
KillDeadlines under(Duration left) {
    os::Clock clock;
    const TimePoint kill = clock.now() + left - 20ms;
    return {kill - grace, kill};
}

CommandExit wait(SupervisedProcess& command) {
    for (;;) {
        pollfd report{command.descriptor(), POLLIN, 0};
        poll(&report, 1, -1);
        if (const auto end = command.read_exit())
            return *end;
    }
}

// A pipe that the command inherits and writes to, and that the test reads.
class Pipe {
public:
    Pipe() { REQUIRE(pipe(ends_) == 0); }
    ~Pipe() {
        close(ends_[0]);
        close(ends_[1]);
    }
    Pipe(const Pipe&) = delete;
    Pipe& operator=(const Pipe&) = delete;
    std::string out() const { return " >&" + std::to_string(ends_[1]) + " "; }
    std::string line() const {
        std::string text;
        char c = 0;
        while (read(ends_[0], &c, 1) == 1 && c != '\n')
            text += c;
        return text;
    }

private:
    int ends_[2] = {-1, -1};
};

bool nothing_left() {
    return descendants_of(getpid()).empty();
}

TEST_CASE("Supervisor: the command's exit is signalled while its descendants are still running") {
    const Pipe ready;
    SupervisedProcess command;
    SupervisedCommand script =
        shell("trap '' TERM; sleep 60 & echo $$" + ready.out() + "; exec sleep 60");
    script.grace = 60s;
    script.children.signal_all = true;
    REQUIRE(command.start(script, {never, never}));
    const pid_t main_pid = std::stoi(ready.line());
    pollfd exited{command.exit_descriptor(), POLLIN, 0};
    CHECK(poll(&exited, 1, 0) == 0);
    kill(main_pid, SIGKILL);
    CHECK(poll(&exited, 1, 30'000) == 1);
    pollfd report{command.descriptor(), POLLIN, 0};
    CHECK(poll(&report, 1, 0) == 0);
    command.send_signal(SIGKILL);
    CHECK(wait(command).status == 128 + SIGKILL);
    CHECK(nothing_left());
}

TEST_CASE("parent_in_stat: handles spaces and parentheses in the process name") {
    CHECK(parent_in_stat("12 (sh) S 7 12 12") == 7);
    CHECK(parent_in_stat("12 (a) R 9 (b) S 7 12") == 7);
    CHECK(parent_in_stat("12 (sh) S") == 0);
    CHECK(parent_in_stat("") == 0);
}

TEST_CASE("is_shell_name: accepts paths, login shells and versions, but not similar names") {
    for (const char* name : {"sh", "/usr/bin/dash", "-bash", "ksh93", "/bin/zsh-5.9"})
        CHECK(is_shell_name(name));
    for (const char* name : {"", "-", "93", "ssh", "/bin/sh/", "dash-app", "job.sh", "busybox"})
        CHECK_FALSE(is_shell_name(name));
}

TEST_CASE("Supervisor: a worker gets SIGTERM once it has outlived the server that was to stop it") {
    const Pipe pipe;
    // The subshell is the server. Its worker starts after the request, and so has not had it.
    SupervisedCommand script = shell("(trap 'sleep 600 & sleep 0.3; exit' TERM; echo ready" +
                                     pipe.out() + "; while :; do sleep 0.01; done); :");
    script.grace = 1h;
    SupervisedProcess command;
    REQUIRE(command.start(script, {never, never}));
    REQUIRE(pipe.line() == "ready");
    command.send_signal(SIGTERM);
    pollfd report{command.descriptor(), POLLIN, 0};
    CHECK(poll(&report, 1, 30'000) == 1);
    command.kill_all();
    CHECK(nothing_left());
}

TEST_CASE("own_cgroup: finds the cgroup under a mount of the cgroup v2 root") {
    const std::string hybrid =
        "24 1 0:22 / /sys/fs/cgroup/systemd rw - cgroup cgroup rw,name=systemd\n"
        "25 1 0:23 / /sys/fs/cgroup/unified rw,nosuid shared:4 - cgroup2 cgroup2 rw\n";
    const std::string memberships = "9:name=systemd:/init.scope\n0::/user.slice/a.scope\n";
    CHECK(own_cgroup(memberships, hybrid) == "/sys/fs/cgroup/unified/user.slice/a.scope");
    CHECK(own_cgroup("0::/\n", hybrid) == "/sys/fs/cgroup/unified");
    CHECK_FALSE(own_cgroup("0::/../other\n", hybrid));
    CHECK_FALSE(own_cgroup("4:memory:/a\n", hybrid));
    CHECK_FALSE(own_cgroup("0::/\n", "24 1 0:22 / /sys rw - sysfs sysfs rw\n"));
    CHECK_FALSE(own_cgroup("0::/\n", "25 1 0:23 /part /mnt rw - cgroup2 cgroup2 rw\n"));
    CHECK_FALSE(own_cgroup("", ""));
}

TEST_CASE("Supervisor: passes the term to the command and returns its exit status") {
    const Pipe pipe;
    SupervisedProcess command;
    REQUIRE(command.start(shell("echo term $MUSTER_TERM" + pipe.out() + "; exit 3"), under(10s)));
    CHECK(pipe.line() == "term 7");
    const CommandExit end = wait(command);
    CHECK(end.status == 3);
    CHECK_FALSE(end.lost);
    CHECK(nothing_left());
}

TEST_CASE("Supervisor: an exec failure gives the shell's exit code") {
    SupervisedProcess missing;
    REQUIRE(missing.start({{"/nonexistent/muster"}, {}, grace}, under(10s)));
    CHECK(wait(missing).status == 127);
    SupervisedProcess directory;
    REQUIRE(directory.start({{"/"}, {}, grace}, under(10s)));
    CHECK(wait(directory).status == 126);
}

TEST_CASE("Supervisor: sends SIGTERM when the lease renewal is overdue") {
    SupervisedProcess command;
    const Pipe pipe;
    REQUIRE(command.start(shell("trap 'echo asked" + pipe.out() + "; exit 0' TERM; echo ready" +
                                pipe.out() + "; while :; do sleep 1 & wait; done"),
                          under(30s)));
    CHECK(pipe.line() == "ready");
    command.set_deadlines({under(200ms).terminate, under(30s).kill});
    CHECK(pipe.line() == "asked");
    CHECK(wait(command).lost);
    CHECK(nothing_left());
}

TEST_CASE("Supervisor: kills processes that ignore SIGTERM, fork or call setsid") {
    const char* const script = GENERATE(
        "trap '' TERM; while :; do sleep 1; done",
        "trap '' TERM; (trap '' TERM; while :; do sleep 1; done) & while :; do sleep 1; done",
        "setsid sh -c \"trap '' TERM; while :; do sleep 1; done\" & sleep 1000",
        "setsid setsid sh -c 'sleep 1000 & sleep 1000' & disown 2>/dev/null; sleep 1000");
    SupervisedProcess command;
    REQUIRE(command.start(shell(script), under(200ms)));
    const CommandExit end = wait(command);
    CHECK(end.lost);
    CHECK(nothing_left());
}

TEST_CASE("Supervisor: kills remaining descendants when the command exits") {
    SupervisedProcess command;
    REQUIRE(command.start(shell("setsid sleep 1000 & exit 5"), under(10s)));
    const CommandExit end = wait(command);
    CHECK(end.status == 5);
    CHECK(std::string(end.leftovers).starts_with("process "));
    CHECK_FALSE(end.lost);
    CHECK(nothing_left());
}

TEST_CASE("Supervisor: the wait for children ends with the lease") {
    SupervisedCommand script = shell("trap '' TERM; sleep 1000 & exit 0");
    script.children.wait = 1h;
    SupervisedProcess command;
    REQUIRE(command.start(script, under(300ms)));
    CHECK(wait(command).lost);
    CHECK(nothing_left());
}

TEST_CASE("Supervisor: does not kill the guard's earlier children") {
    const pid_t earlier = fork();
    if (earlier == 0) {
        pause();
        _exit(0);
    }
    SupervisedProcess command;
    REQUIRE(command.start(shell("setsid sleep 1000 & exit 5"), under(10s)));
    CHECK(wait(command).status == 5);
    CHECK(descendants_of(getpid()) == std::vector<pid_t>{earlier});
    kill(earlier, SIGKILL);
    waitpid(earlier, nullptr, 0);
    CHECK(nothing_left());
}

TEST_CASE("Supervisor: renewing the lease keeps the command running") {
    SupervisedProcess command;
    REQUIRE(command.start(shell("sleep 1000"), under(1500ms)));
    command.set_deadlines(under(10s));
    pollfd report{command.descriptor(), POLLIN, 0};
    CHECK(poll(&report, 1, 1700) == 0);  // outlasts the first lease
    command.send_signal(SIGKILL);
    const CommandExit end = wait(command);
    CHECK_FALSE(end.lost);
    CHECK(nothing_left());
}

TEST_CASE("Supervisor: renewing the lease or signalling after exit has no effect") {
    SupervisedProcess command;
    REQUIRE(command.start(shell("exit 0"), under(10s)));
    CHECK(wait(command).status == 0);  // it has exited and was reaped
    command.set_deadlines(under(10s));
    command.send_signal(SIGTERM);
    CHECK(nothing_left());
}

TEST_CASE("Supervisor: renewing the lease does not block if the supervisor is stopped") {
    SupervisedProcess command;
    const Pipe pipe;
    REQUIRE(command.start(shell("echo $PPID" + pipe.out() + "; sleep 1000"), under(10s)));
    kill(std::stoi(pipe.line()), SIGSTOP);
    for (int i = 0; i < 10'000; ++i)
        command.set_deadlines(under(10s));
    command.send_signal(SIGTERM);
    command.kill_all();
    CHECK(wait(command).lost);
    CHECK(nothing_left());
}

TEST_CASE("Supervisor: forwards a signal to the command") {
    SupervisedProcess command;
    const Pipe pipe;
    REQUIRE(command.start(
        shell("trap 'exit 9' INT; echo ready" + pipe.out() + "; while :; do sleep 1 & wait; done"),
        under(10s)));
    CHECK(pipe.line() == "ready");
    command.send_signal(SIGINT);
    CHECK(wait(command).status == 9);
    CHECK(nothing_left());
}

TEST_CASE("Supervisor: the command dies if the supervisor is killed or stopped") {
    const int signal = GENERATE(SIGKILL, SIGSTOP);
    SupervisedProcess command;
    const Pipe pipe;
    REQUIRE(command.start(
        shell("trap '' TERM; echo $PPID" + pipe.out() + "; while :; do sleep 1; done"),
        under(10s)));
    kill(std::stoi(pipe.line()), signal);
    if (signal == SIGSTOP)
        command.kill_all();  // as the guard does at the deadline
    const CommandExit end = wait(command);
    CHECK(end.lost);
    CHECK(end.orphaned);
    CHECK(nothing_left());
}

TEST_CASE("Supervisor: the command and its children die if both watchers are killed at once") {
    const bool own_group = GENERATE(false, true);
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    const Pipe pipe;
    const pid_t guard = fork();
    if (guard == 0) {
        setsid();  // tests/e2e/cases_wrappers.py covers a guard with a terminal
        SupervisedCommand tree =
            shell("trap '' TERM IO; sleep 30 & echo $PPID" + pipe.out() + "; wait");
        if (own_group)
            tree.arguments.insert(tree.arguments.begin(), "setsid");
        SupervisedProcess command;
        if (command.start(tree, under(30s)))
            pause();
        _exit(1);
    }
    const pid_t supervisor = std::stoi(pipe.line());
    for (const int signal : {SIGSTOP, SIGKILL}) {
        kill(guard, signal);
        kill(supervisor, signal);
    }
    int killed = 0;
    for (int status = 0; waitpid(-1, &status, 0) > 0;)
        killed += WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL ? 1 : 0;
    CHECK(killed == 5);  // the guard, the supervisor, the witness, sh and sleep
    CHECK(nothing_left());
}

TEST_CASE("Supervisor: the command dies if the guard is killed or stopped") {
    const int signal = GENERATE(SIGKILL, SIGSTOP);
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    const Pipe pipe;
    const pid_t guard = fork();
    if (guard == 0) {
        SupervisedProcess command;
        if (!command.start(
                shell("trap '' TERM; echo ready" + pipe.out() + "; while :; do sleep 1; done"),
                under(300ms))) {
            _exit(1);
        }
        pause();
        _exit(0);
    }
    CHECK(pipe.line() == "ready");
    kill(guard, signal);
    // All of the guard's descendants exit. Only a stopped guard remains.
    int status = 0;
    if (signal == SIGSTOP) {
        for (;;) {
            const auto below = descendants_of(guard);
            if (below.size() <= 1)
                break;  // the supervisor is a zombie until the guard reaps it
            poll(nullptr, 0, 10);
        }
        kill(guard, SIGKILL);
    }
    while (waitpid(-1, &status, 0) > 0) {
    }
    CHECK(nothing_left());
}

}  // namespace
}  // namespace muster::process
