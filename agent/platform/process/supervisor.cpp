#include "agent/platform/process/supervisor.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <map>
#include <string_view>
#include <system_error>

#include "agent/platform/os/clock.h"
#include "agent/platform/process/descendants.h"
#include "agent/platform/process/group_witness.h"
#include "agent/platform/process/job_control.h"
#include "agent/platform/process/kill_switch.h"
#include "agent/platform/process/program.h"
#include "agent/platform/process/reaper.h"
#include "agent/platform/process/stop_recipients.h"
#include "agent/platform/process/unsignallable.h"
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
constexpr Duration default_child_wait = std::chrono::seconds(10);
// The kernel does not report that a process has left its session, so the supervisor polls.
constexpr Duration session_poll_interval = std::chrono::milliseconds(50);
// Replaces ChildPolicy::wait after a request to stop or a crash. It lets a pipe's reader finish.
constexpr Duration brief_child_wait = std::chrono::milliseconds(250);
constexpr Duration switch_update_interval = std::chrono::milliseconds(200);

void print_warning(const std::string& text) {
    const std::string line = "muster: " + text + "\n";
    (void)!write(STDERR_FILENO, line.data(), line.size());
}

bool is_stop_signal(int signal) {
    return signal == SIGTERM || signal == SIGINT || signal == SIGQUIT;
}

void add_stop_recipients(std::vector<pid_t>& recipients, pid_t job) {
    for (const pid_t pid : stop_recipients(job))
        if (!std::ranges::contains(recipients, pid))
            recipients.push_back(pid);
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
        const bool replaced = std::ranges::any_of(command.environment, [&](const auto& added) {
            return text.starts_with(added.first + "=");
        });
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

[[noreturn]] void report_and_exit(int report, const CommandExit& end) {
    (void)!write(report, &end, sizeof end);
    _exit(0);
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

// The guard as it was when it started the command.
struct GuardProcess {
    pid_t pid = getpid();
    pid_t group = getpgrp();
    bool shares_group = has_terminal();  // the command starts in `group`
};

// The supervisor's main loop, which runs in its own process.
class Supervisor {
public:
    Supervisor(Program& program, const SupervisedCommand& command, const CommandCgroup& cgroup,
               const GuardProcess& guard, int control, int report, os::Descriptor running)
        : program_(program),
          grace_(command.grace),
          children_(command.children),
          child_wait_(children_.wait.value_or(default_child_wait)),
          cgroup_(cgroup),
          guard_(guard),
          control_(control),
          report_(report),
          running_(std::move(running)) {}

    [[noreturn]] void run(const ControlMessage& first) {
        apply(first);
        prctl(PR_SET_CHILD_SUBREAPER, 1);
        sigset_t all;
        sigfillset(&all);
        sigprocmask(SIG_SETMASK, &all, nullptr);  // NOLINT(concurrency-mt-unsafe): one thread
        sigset_t children;
        sigemptyset(&children);
        sigaddset(&children, SIGCHLD);
        const int sigchld_fd = signalfd(-1, &children, SFD_NONBLOCK | SFD_CLOEXEC);
        witness_.start();
        start_command();
        while (!reap())
            tick(sigchld_fd);
        finish();
    }

private:
    // The command starts only when the supervisor has left the guard's group, so that one signal
    // cannot stop or kill both of its watchers.
    void start_command() {
        const pid_t supervisor = getpid();
        if (!guard_.shares_group)
            setsid();
        session_ = getsid(0);
        int gate[2] = {-1, -1};
        main_ = pipe2(gate, O_CLOEXEC) == 0 ? fork() : -1;
        if (main_ < 0) {
            exit_.status = cannot_execute;
            finish();
        }
        if (main_ > 0 && guard_.shares_group)
            setsid();
        close(gate[1]);
        if (main_ == 0) {
            char none = 0;
            (void)!read(gate[0], &none, 1);
            die_with(supervisor);
            execute(program_, cgroup_);
        }
        close(gate[0]);
    }

    // Runs in the command's process before exec, so the command never runs without this protection.
    // The command may create its own group, as timeout(1) does.
    void die_with(pid_t supervisor) const {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        if (getppid() != supervisor)
            _exit(cannot_execute);
        if (!inherited_group_.arm(-supervisor) || !own_group_.arm(-getpid())) {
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
        if (message.signal != 0)
            return forward(message.signal);
        if (!terminating_) {
            terminate_at_ = TimePoint(Duration(message.terminate_at));
            kill_at_ = TimePoint(Duration(message.kill_at));
        }
    }

    bool was_sent_to_group(int signal) {
        const bool witnessed = witness_.received(signal, wait_ms(clock_.now(), never));
        // A sender that reaches the supervisor too selects processes by name, as pkill does.
        return !take_pending(signal) && witnessed;
    }

    void forward(int signal) {
        const TimePoint now = clock_.now();
        const bool repeated = now < stopping_until_ || !left_to_trap_.empty();
        // An interactive program outlives SIGINT and SIGQUIT, so they count only for a while.
        if (is_stop_request(signal)) {
            stopping_until_ =
                std::max(stopping_until_, signal == SIGTERM ? never : now + child_wait_);
        }
        const bool to_group = was_sent_to_group(signal);
        const pid_t main_group = main_exited() ? -1 : getpgid(main_);
        // Without a terminal, or under timeout(1), the command is not in the signalled group.
        const bool relay =
            to_group && !children_.signal_all && main_group > 1 && main_group != guard_.group;
        const auto has_it_from_group = [&](pid_t pid) {
            const pid_t group = getpgid(pid);
            return to_group && (group == guard_.group || (relay && group == main_group));
        };
        StopPlan plan = plan_for(signal, repeated);
        for (const pid_t job : plan.left_to_trap)
            if (has_it_from_group(job))
                add_stop_recipients(plan.immediate, job);
            else
                leave_to_trap(job, signal, now);
        if (to_group)
            note_group_signal(guard_.group, signal);
        if (relay) {
            note_group_signal(main_group, signal);
            kill(-main_group, signal);
            take_pending(signal);
        }
        for (const pid_t pid : plan.immediate)
            if (!has_it_from_group(pid) && kill(pid, signal) == 0)
                note_signal(pid, signal);
    }

    // A repeated request to stop leaves nothing to a trap.
    StopPlan plan_for(int signal, bool repeated) {
        if (children_.signal_all)
            return {descendants_of(getpid(), {witness_.pid()}), {}};
        if (!is_stop_signal(signal))
            return main_exited() ? StopPlan{} : StopPlan{{main_}, {}};
        if (!repeated && !main_exited())
            return plan_stop(main_, signal);
        StopPlan plan;
        if (!main_exited())
            plan.immediate = stop_recipients(main_);
        take_back_from_trap(plan.immediate);
        return plan;
    }

    void leave_to_trap(pid_t job, int signal, TimePoint now) {
        left_to_trap_.push_back(job);
        trap_signal_ = signal;
        trap_deadline_ = now + child_wait_;
    }

    // Adds the jobs that no trap has stopped to `recipients`, and stops tracking them.
    void take_back_from_trap(std::vector<pid_t>& recipients) {
        trap_deadline_ = never;
        if (left_to_trap_.empty())
            return;
        const std::vector<pid_t> running = descendants_of(getpid());
        for (const pid_t job : std::exchange(left_to_trap_, {}))
            if (std::ranges::contains(running, job))
                add_stop_recipients(recipients, job);
    }

    void signal_jobs_left_to_trap(int signal) {
        std::vector<pid_t> recipients;
        take_back_from_trap(recipients);
        for (const pid_t pid : recipients)
            if (kill(pid, signal) == 0)
                note_signal(pid, signal);
    }

    void note_signal(pid_t pid, int signal) {
        if (is_stop_signal(signal))
            asked_to_stop_[pid] |= signal == SIGTERM;
    }

    void note_group_signal(pid_t group, int signal) {
        for (const pid_t pid : own_descendants({witness_.pid()}))
            if (getpgid(pid) == group)
                note_signal(pid, signal);
    }

    // The shell sees only the guard, so the guard stops and continues with the main process.
    void mirror_job_state(int status) {
        const bool was_stopped = std::exchange(main_stopped_, WIFSTOPPED(status));
        if (!guard_.shares_group || guard_gone_ || getpgid(guard_.pid) != guard_.group)
            return;
        if (!main_stopped_) {
            if (was_stopped)
                kill(guard_.pid, SIGCONT);
        } else if (const int cause = job_control_cause(WSTOPSIG(status)); cause != 0) {
            report_stop(guard_.pid, main_, cause);
        }
    }

    // Returns the job control signal that led to a stop, or 0. A program such as top(1) handles
    // that signal and then sends itself SIGSTOP. SIGSTOP alone, as from a debugger, is not job
    // control.
    int job_control_cause(int stop_signal) {
        if (stop_signal != SIGSTOP)
            return stop_signal;
        for (const int signal : job_control_signals)
            if (was_sent_to_group(signal))
                return signal;
        return 0;
    }

    void on_main_changed(int status) {
        mirror_job_state(status);
        if (!has_ended(status))
            return;
        exit_.status = shell_status(status);
        exit_.interrupted = WIFSIGNALED(status) && WTERMSIG(status) == SIGINT;
        if (WIFSIGNALED(status))
            stopping_until_ = never;
        main_exited_at_ = clock_.now();
        running_.close();
        // A signal to the group can end the main process before the guard has reported it.
        if (guard_.shares_group && !terminating_ && was_sent_to_group(SIGTERM))
            note_group_signal(guard_.group, SIGTERM);
        witness_.stop();
    }

    static bool has_ended(int status) { return WIFEXITED(status) || WIFSIGNALED(status); }
    bool main_exited() const { return main_exited_at_ != never; }
    bool exited_on_request() const { return main_exited_at_ <= stopping_until_; }

    // Returns when the processes that outlive the main one get SIGTERM.
    TimePoint children_deadline() const {
        if (!main_exited())
            return never;
        return main_exited_at_ +
               (exited_on_request() ? std::min(child_wait_, brief_child_wait) : child_wait_);
    }

    // Returns true while the wait for the remaining processes depends on their sessions.
    bool watches_session() const { return main_exited() && !terminating_ && !children_.wait; }

    // The main process may have started its own session, as under setsid(1).
    bool any_left_in_session() const {
        const std::vector<pid_t> pids = own_descendants();
        // A process that exits during the scan can hide its children. It still counts, as a zombie
        // or as an error, so the next scan decides.
        return std::ranges::any_of(pids, [this](pid_t pid) {
            const pid_t session = getsid(pid);
            return session < 0 || session == session_ || session == main_;
        });
    }

    // Returns the timeout for a wait that ends by `until`, and before the next signal is due.
    int wait_ms(TimePoint now, TimePoint until) const {
        const TimePoint due = terminating_
                                  ? kill_at_
                                  : std::min({terminate_at_, children_deadline(), trap_deadline_});
        const auto left = std::chrono::ceil<std::chrono::milliseconds>(std::min(due, until) - now);
        return static_cast<int>(std::clamp<std::int64_t>(left.count(), 0, max_wait_ms));
    }

    void note_leftovers() {
        if (exit_.lost || exit_.leftovers[0] != 0)
            return;
        if (const std::vector<pid_t> pids = own_descendants(); !pids.empty())
            describe_processes(pids).copy(exit_.leftovers, sizeof exit_.leftovers - 1);
    }

    // Records the processes that outlast the grace period, unless they are reported already.
    void note_killed() {
        if (exit_.lost || exit_.leftovers[0] != 0 || !killed_.empty())
            return;
        if (const std::vector<pid_t> pids = own_descendants(); !pids.empty())
            killed_ = describe_processes(pids);
    }

    void begin_termination(TimePoint now) {
        terminating_ = true;
        exit_.lost = now < children_deadline();
        if (now < terminate_at_)
            kill_at_ = std::min(kill_at_, now + grace_);
        // After a request to stop, only SIGKILL is worth a report.
        if (!exited_on_request())
            note_leftovers();
        if (stops_in_order()) {
            signal_jobs_left_to_trap(SIGTERM);
            terminate_unattended();
        } else {
            signal_descendants(getpid(), SIGTERM);
        }
        signal_descendants(getpid(), SIGCONT);
    }

    bool stops_in_order() const {
        return terminating_ && !exit_.lost && exited_on_request() && !asked_to_stop_.empty();
    }

    // Sends SIGTERM to the processes that have not had it. It leaves the workers of a process that
    // was asked to stop to that process, so call it again when one may have exited.
    void terminate_unattended() {
        std::vector<pid_t> pids = children_of(getpid());
        for (std::size_t next = 0; next < pids.size(); ++next) {
            if (!asked_to_stop_.contains(pids[next])) {
                const std::vector<pid_t> children = children_of(pids[next]);
                pids.append_range(children);
            }
        }
        for (const pid_t pid : pids)
            if (!std::exchange(asked_to_stop_[pid], true))
                kill(pid, SIGTERM);
    }

    // Reaps all children that have exited. Returns true if no child remains.
    bool reap() {
        for (;;) {
            int status = 0;
            const pid_t pid = waitpid(-1, &status, WNOHANG | WUNTRACED | WCONTINUED);
            if (pid == main_ && !main_exited())
                on_main_changed(status);
            else if (has_ended(status))
                witness_.on_reaped(pid);
            if (pid == 0)
                return false;
            if (pid < 0 && errno != EINTR)
                return true;
        }
    }

    void tick(int sigchld_fd) {
        if (clock_.now() >= next_switch_update_) {
            descendant_switches_.update();
            next_switch_update_ = clock_.now() + switch_update_interval;
        }
        if (watches_session() && !any_left_in_session())
            child_wait_ = {};
        const TimePoint now = clock_.now();
        if (!terminating_ && (guard_gone_ || now >= std::min(terminate_at_, children_deadline())))
            begin_termination(now);
        else if (stops_in_order())
            terminate_unattended();
        if (!terminating_ && now >= trap_deadline_)
            signal_jobs_left_to_trap(trap_signal_);
        const bool killing = terminating_ && now >= kill_at_;
        if (killing) {
            note_killed();
            cgroup_.kill();
            signal_descendants(getpid(), SIGKILL);
        }
        const bool overdue = killing && now - kill_at_ >= survivor_timeout;
        if (overdue && guard_gone_)
            exit_if_unkillable();
        const int round_ms = overdue ? slow_kill_round_ms : kill_round_ms;
        pollfd fds[] = {{guard_gone_ ? -1 : control_, POLLIN, 0}, {sigchld_fd, POLLIN, 0}};
        const TimePoint next_poll = watches_session() ? now + session_poll_interval : never;
        poll(fds, 2, killing ? round_ms : wait_ms(now, std::min(next_switch_update_, next_poll)));
        signalfd_siginfo ignored[8];
        while (read(sigchld_fd, ignored, sizeof ignored) > 0) {
        }
        if ((fds[0].revents & (POLLIN | POLLHUP)) != 0)
            read_control();
    }

    // Reads several messages, so that a renewal is not overlooked behind a signal. The limit keeps
    // a flood of signals from delaying a deadline.
    void read_control() {
        for (int count = 0; count < 16; ++count) {
            ControlMessage message;
            const ssize_t size = recv(control_, &message, sizeof message, MSG_DONTWAIT);
            if (size != static_cast<ssize_t>(sizeof message)) {
                guard_gone_ = size == 0 || (errno != EINTR && errno != EAGAIN);
                return;
            }
            apply(message);
        }
    }

    [[noreturn]] void finish() const {
        if (!killed_.empty()) {
            // Only the commands that hold a lease have --grace.
            print_warning(fmt::format(
                "killed {}, which did not stop within the grace period; output may be incomplete{}",
                killed_, terminate_at_ == never ? "" : " (see --grace)"));
        }
        report_and_exit(report_, exit_);
    }

    Program& program_;
    const Duration grace_;
    const ChildPolicy children_;
    Duration child_wait_;  // zero once no process is left to wait for
    const CommandCgroup& cgroup_;
    const GuardProcess guard_;
    const int control_;
    const int report_;
    os::Descriptor running_;  // the write end of the guard's exit_descriptor()
    const KillSwitch inherited_group_;
    const KillSwitch own_group_;
    DescendantKillSwitches descendant_switches_;
    TimePoint next_switch_update_ = guard_.shares_group ? TimePoint() : never;
    GroupWitness witness_;
    os::Clock clock_;
    pid_t main_ = -1;
    pid_t session_ = -1;                   // in which the command started
    std::map<pid_t, bool> asked_to_stop_;  // true if the process has had SIGTERM
    std::vector<pid_t> left_to_trap_;      // background jobs that have not had the request to stop
    int trap_signal_ = 0;                  // that request
    TimePoint trap_deadline_ = never;      // when they get it
    std::string killed_;                   // names the processes that outlasted the grace period
    TimePoint terminate_at_;
    TimePoint kill_at_;
    TimePoint main_exited_at_ = never;
    TimePoint stopping_until_ = TimePoint::min();  // an exit until then follows a request to stop
    CommandExit exit_;
    bool main_stopped_ = false;
    bool guard_gone_ = false;
    bool terminating_ = false;
};

}  // namespace

bool has_terminal() {
    return static_cast<bool>(os::Descriptor(open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC)));
}

bool is_stop_request(int signal) {
    struct sigaction action{};
    sigaction(signal, nullptr, &action);
    return is_stop_signal(signal) && action.sa_handler != SIG_IGN;
}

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
    preexisting_ = own_descendants();
    cgroup_ = CommandCgroup::make();
    const GuardProcess guard;
    pid_ = fork();
    if (pid_ == 0) {
        close(control[1]);
        close(report[0]);
        const pid_t supervisor = guard.shares_group ? fork_under_reaper() : 0;
        if (supervisor == 0) {
            Supervisor(*program, command, cgroup_, guard, control[0], report[1], std::move(running))
                .run(make_message(deadlines));
        }
        if (supervisor < 0) {
            print_warning("cannot start a process: " + errno_text(errno));
            report_and_exit(report[1], {cannot_execute});
        }
        running.close();
        close(control[0]);
        close(report[1]);
        run_reaper(supervisor);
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

void SupervisedProcess::run_reaper(pid_t supervisor) {
    while (waitpid(supervisor, nullptr, 0) < 0 && errno == EINTR) {
    }
    preexisting_.clear();
    kill_all();
    _exit(0);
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
        const std::vector<pid_t> left = own_descendants(preexisting_);
        for (const pid_t each : left)
            kill(each, SIGKILL);
        pid_t pid = 0;
        // A reaped pid may be reused, so stop excluding it.
        while ((pid = waitpid(-1, nullptr, WNOHANG)) > 0)
            std::erase(preexisting_, pid);
        const bool no_children = pid < 0 && errno == ECHILD;
        if (no_children || (left.empty() && !preexisting_.empty() && unsignallable().empty()))
            return;
        if (clock.now() >= give_up_at)
            survivors_ = unsignallable();
        if (!survivors_.empty())
            return;
        poll(nullptr, 0, kill_round_ms);
    }
}

}  // namespace muster::process
