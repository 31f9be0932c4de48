#include "agent/process/supervisor.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <string_view>
#include <system_error>

#include "agent/os/clock.h"
#include "agent/process/descendants.h"
#include "agent/process/kill_switch.h"
#include "agent/process/program.h"
#include "agent/process/unsignallable.h"
#include "swim/base/errno_text.h"

namespace muster::process {

namespace {

// The pause between rounds of SIGKILL. A process forked during one round is killed in the next.
constexpr int kill_round_ms = 5;
constexpr int max_wait_ms = 1000;
// A process that cannot be signalled may still exit, or be dying with its cgroup. It counts as a
// survivor after this long, and the rounds of SIGKILL slow down.
constexpr Duration survivor_timeout = std::chrono::seconds(1);
constexpr int slow_kill_round_ms = 100;

void print_warning(const std::string& text) {
    const std::string line = "muster: " + text + "\n";
    (void)!write(STDERR_FILENO, line.data(), line.size());
}

int shell_status(int wait_status) {
    return WIFEXITED(wait_status) ? WEXITSTATUS(wait_status)
                                  : signalled_status + WTERMSIG(wait_status);
}

void close_if_open(int& fd) {
    if (fd >= 0)
        close(std::exchange(fd, -1));
}

// Returns this process's environment, with the command's variables added or overriding.
std::vector<std::string> environment_of(const SupervisedCommand& command) {
    std::vector<std::string> all;
    for (char** variable = environ; variable != nullptr && *variable != nullptr; ++variable) {
        const std::string_view text = *variable;
        const bool replaced =
            std::any_of(command.environment.begin(), command.environment.end(),
                        [&](const auto& added) { return text.starts_with(added.first + "="); });
        if (!replaced)
            all.emplace_back(text);
    }
    for (const auto& [name, value] : command.environment)
        all.emplace_back(name).append("=").append(value);
    return all;
}

[[noreturn]] void execute(Program& program, const CommandCgroup& cgroup) {
    if (cgroup)
        (void)cgroup.enter();
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, nullptr);  // NOLINT(concurrency-mt-unsafe): one thread
    program.execute();
}

// A message from the guard to the supervisor.
struct ControlMessage {
    std::int64_t terminate_at = 0;
    std::int64_t kill_at = 0;
    int signal = 0;  // if nonzero, send this signal and leave the deadlines unchanged
};

ControlMessage make_message(const KillDeadlines& deadlines) {
    return {deadlines.terminate.time_since_epoch().count(),
            deadlines.kill.time_since_epoch().count(), 0};
}

// The supervisor's main loop, which runs in its own process.
class Supervisor {
public:
    Supervisor(Program& program, Duration grace, const CommandCgroup& cgroup, int control,
               int report, os::Descriptor running)
        : program_(program),
          grace_(grace),
          cgroup_(cgroup),
          control_(control),
          report_(report),
          running_(std::move(running)) {}

    [[noreturn]] void run(const ControlMessage& first) {
        apply(first);
        setsid();
        prctl(PR_SET_CHILD_SUBREAPER, 1);
        sigset_t all;
        sigfillset(&all);
        sigprocmask(SIG_SETMASK, &all, nullptr);  // NOLINT(concurrency-mt-unsafe): one thread
        sigset_t children;
        sigemptyset(&children);
        sigaddset(&children, SIGCHLD);
        const int sigchld_fd = signalfd(-1, &children, SFD_NONBLOCK | SFD_CLOEXEC);
        const pid_t supervisor = getpid();
        main_ = fork();
        if (main_ == 0) {
            die_with(supervisor);
            execute(program_, cgroup_);
        }
        if (main_ < 0)
            finish(cannot_execute);
        while (!reap())
            tick(sigchld_fd);
        finish(status_);
    }

private:
    // Runs in the command's process before exec, so the command never runs without this protection.
    // The command starts in the supervisor's group, but may create its own, as timeout(1) does.
    void die_with(pid_t supervisor) const {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        if (getppid() != supervisor)
            _exit(cannot_execute);
        if (!inherited_group_.arm(supervisor) || !own_group_.arm(getpid())) {
            print_warning("the command may keep running if both muster processes are killed: " +
                          errno_text(errno));
        }
    }

    // Reports the survivors in place of a guard that has exited, and then gives up.
    void exit_if_unkillable() const {
        if (const std::vector<pid_t> pids = unsignallable_descendants(); !pids.empty()) {
            print_warning(survivors_text(pids));
            _exit(1);
        }
    }

    void apply(const ControlMessage& message) {
        if (message.signal != 0) {
            signal_descendants(getpid(), message.signal);
            return;
        }
        if (!terminating_) {
            terminate_at_ = TimePoint(Duration(message.terminate_at));
            kill_at_ = TimePoint(Duration(message.kill_at));
        }
    }

    // Reaps all children that have exited. Returns true if no child remains.
    bool reap() {
        for (;;) {
            int status = 0;
            const pid_t pid = waitpid(-1, &status, WNOHANG);
            if (pid == main_) {
                status_ = shell_status(status);
                main_exited_ = true;
                running_.close();
            }
            if (pid == 0)
                return false;
            if (pid < 0 && errno != EINTR)
                return true;
        }
    }

    void tick(int sigchld_fd) {
        const TimePoint now = clock_.now();
        const bool due = now >= terminate_at_;
        if (!terminating_ && (due || guard_gone_ || main_exited_)) {
            terminating_ = true;
            lost_ = !main_exited_;
            if (!due)
                kill_at_ = std::min(kill_at_, now + grace_);
            signal_descendants(getpid(), SIGTERM);
            signal_descendants(getpid(), SIGCONT);
        }
        const bool killing = terminating_ && now >= kill_at_;
        if (killing) {
            cgroup_.kill();
            signal_descendants(getpid(), SIGKILL);
        }
        const bool overdue = killing && now - kill_at_ >= survivor_timeout;
        if (overdue && guard_gone_)
            exit_if_unkillable();
        const int round_ms = overdue ? slow_kill_round_ms : kill_round_ms;
        const Duration left = (terminating_ ? kill_at_ : terminate_at_) - now;
        const auto ms = std::chrono::ceil<std::chrono::milliseconds>(left).count();
        pollfd fds[] = {{guard_gone_ ? -1 : control_, POLLIN, 0}, {sigchld_fd, POLLIN, 0}};
        poll(fds, 2,
             killing ? round_ms : static_cast<int>(std::clamp<std::int64_t>(ms, 0, max_wait_ms)));
        signalfd_siginfo ignored[8];
        while (read(sigchld_fd, ignored, sizeof ignored) > 0) {
        }
        if ((fds[0].revents & (POLLIN | POLLHUP)) != 0)
            read_control();
    }

    void read_control() {
        ControlMessage message;
        const ssize_t size = read(control_, &message, sizeof message);
        if (size == static_cast<ssize_t>(sizeof message))
            apply(message);
        else if (size == 0 || errno != EINTR)
            guard_gone_ = true;
    }

    [[noreturn]] void finish(int status) const {
        const CommandExit result{status, lost_};
        (void)!write(report_, &result, sizeof result);
        _exit(0);
    }

    Program& program_;
    const Duration grace_;
    const CommandCgroup& cgroup_;
    const int control_;
    const int report_;
    os::Descriptor running_;  // the write end of the guard's exit_descriptor()
    const KillSwitch inherited_group_;
    const KillSwitch own_group_;
    os::Clock clock_;
    pid_t main_ = -1;
    TimePoint terminate_at_;
    TimePoint kill_at_;
    int status_ = 0;
    bool main_exited_ = false;
    bool guard_gone_ = false;
    bool terminating_ = false;
    bool lost_ = false;
};

}  // namespace

Error exec_unsupervised(const SupervisedCommand& command) {
    Result<Program> program = Program::prepare(command.arguments, environment_of(command), "");
    if (!program)
        return program.error();
    program->execute();
}

SupervisedProcess::~SupervisedProcess() {
    cgroup_.remove();
    close_if_open(control_);
    close_if_open(report_);
}

Result<void> SupervisedProcess::start(const SupervisedCommand& command,
                                      const KillDeadlines& deadlines) {
    Result<Program> program = Program::prepare(command.arguments, environment_of(command), "");
    if (!program)
        return program.error();
    int exit_pipe[2];
    if (pipe2(exit_pipe, O_CLOEXEC) != 0)
        return Error{"cannot create a pipe: " + errno_text(errno)};
    exit_ = os::Descriptor(exit_pipe[0]);
    os::Descriptor running(exit_pipe[1]);
    int control[2];
    int report[2];
    // Use a socket, because writing to a pipe after the supervisor has exited would raise SIGPIPE.
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, control) != 0)
        return Error{"cannot create a socket: " + errno_text(errno)};
    if (pipe2(report, O_CLOEXEC) != 0) {
        const int error = errno;
        close(control[0]);
        close(control[1]);
        return Error{"cannot create a pipe: " + errno_text(error)};
    }
    // If the supervisor is killed, this process adopts its children.
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    preexisting_ = descendants_of(getpid());
    cgroup_ = CommandCgroup::make();
    pid_ = fork();
    if (pid_ == 0) {
        close(control[1]);
        close(report[0]);
        Supervisor(*program, command.grace, cgroup_, control[0], report[1], std::move(running))
            .run(make_message(deadlines));
    }
    const int error = errno;
    close(control[0]);
    close(report[1]);
    control_ = control[1];
    report_ = report[0];
    if (pid_ < 0)
        return Error{"cannot start a process: " + errno_text(error)};
    return {};
}

// Neither send blocks. A stopped supervisor reads nothing, and the guard must be able to take over.
void SupervisedProcess::set_deadlines(const KillDeadlines& deadlines) const {
    const ControlMessage message = make_message(deadlines);
    (void)send(control_, &message, sizeof message, MSG_NOSIGNAL | MSG_DONTWAIT);
}

void SupervisedProcess::send_signal(int signal) const {
    const ControlMessage message{0, 0, signal};
    (void)send(control_, &message, sizeof message, MSG_NOSIGNAL | MSG_DONTWAIT);
}

std::optional<CommandExit> SupervisedProcess::read_exit() {
    CommandExit result;
    const ssize_t size = read(report_, &result, sizeof result);
    if (size < 0)
        return std::nullopt;
    if (size != static_cast<ssize_t>(sizeof result)) {
        // The supervisor was killed before it could report. This process has adopted its children.
        result = {signalled_status + SIGKILL, /*lost=*/true, /*orphaned=*/true};
    }
    kill_all();
    return result;
}

std::vector<pid_t> SupervisedProcess::unsignallable() const {
    return unsignallable_descendants(preexisting_);
}

void SupervisedProcess::kill_all() {
    os::Clock clock;
    const TimePoint give_up_at = clock.now() + survivor_timeout;
    survivors_.clear();
    for (;;) {
        cgroup_.kill();
        const std::size_t killed = signal_descendants(getpid(), SIGKILL, preexisting_);
        pid_t pid = 0;
        // A reaped pid may be reused, so stop excluding it.
        while ((pid = waitpid(-1, nullptr, WNOHANG)) > 0)
            std::erase(preexisting_, pid);
        const bool no_children = pid < 0 && errno == ECHILD;
        if (no_children || (killed == 0 && !preexisting_.empty() && unsignallable().empty()))
            return;
        if (clock.now() >= give_up_at)
            survivors_ = unsignallable();
        if (!survivors_.empty())
            return;
        poll(nullptr, 0, kill_round_ms);
    }
}

}  // namespace muster::process
