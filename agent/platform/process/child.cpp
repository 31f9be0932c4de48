#include "agent/platform/process/child.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <mutex>
#include <utility>

#include "agent/platform/os/signals.h"
#include "agent/platform/process/descendants.h"
#include "agent/platform/process/exit_watch.h"
#include "agent/platform/process/program.h"
#include "agent/platform/process/tail.h"
#include "agent/platform/process/termination.h"
#include "swim/base/errno_text.h"

namespace muster::process {

namespace {

constexpr int second_input = 3;
constexpr std::size_t max_read_bytes = 64 * 1024;
constexpr int reap_timeout_ms = 10;
// Reported if other code has already reaped the child.
constexpr int unknown_status = 255;

Error error_of(const std::string& what, const Command& command, int error) {
    std::string text =
        fmt::format("{} for {}: {}", what, command.arguments.front(), errno_text(error));
    if (error == EMFILE)
        text += " (raise the open file limit: ulimit -n, LimitNOFILE=)";
    if (error == EAGAIN)
        text += " (raise the process limit: ulimit -u, TasksMax=)";
    return Error{text};
}

struct Pipe {
    os::Descriptor reading;
    os::Descriptor writing;

    // Returns false and sets errno on failure.
    bool open() {
        int ends[2];
        if (pipe2(ends, O_CLOEXEC) != 0)
            return false;
        reading = os::Descriptor(ends[0]);
        writing = os::Descriptor(ends[1]);
        return lift(reading) && lift(writing);
    }

    // Moves a descriptor above 0 to 3, which the child receives. If the parent has closed one of
    // those, a pipe could get its number and be overwritten by an earlier dup2() in the child.
    static bool lift(os::Descriptor& end) {
        if (end.get() > second_input)
            return true;
        os::Descriptor lifted(fcntl(end.get(), F_DUPFD_CLOEXEC, second_input + 1));
        const bool done = static_cast<bool>(lifted);
        end = std::move(lifted);
        return done;
    }
};

// Affects only this end of the pipe. The other end is a separate open file description.
void set_nonblocking(const os::Descriptor& end) {
    if (end)
        fcntl(end.get(), F_SETFL, O_NONBLOCK);
}

// Processes that were killed but had not exited when their Child was destroyed.
class UnreapedChildren {
public:
    void add(pid_t pid) {
        const std::lock_guard lock(mutex_);
        pids_.push_back(pid);
    }
    void reap() {
        const std::lock_guard lock(mutex_);
        std::erase_if(pids_, [](pid_t pid) { return waitpid(pid, nullptr, WNOHANG) != 0; });
    }

private:
    std::mutex mutex_;
    std::vector<pid_t> pids_;
};

UnreapedChildren& unreaped_children() {
    static UnreapedChildren all;
    return all;
}

// The descriptors to pass to the child, or -1 for none.
struct ChildDescriptors {
    int input = -1;
    int output = -1;
    int second = -1;
    int errors = -1;
};

void close_from(unsigned first) {
    if (close_range(first, ~0U, 0) == 0)
        return;
    // close_range() is missing before Linux 5.9, and may be forbidden.
    rlimit limit{};
    constexpr rlim_t max_descriptors = 65536;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur > max_descriptors)
        limit.rlim_cur = max_descriptors;
    for (unsigned fd = first; fd < limit.rlim_cur; ++fd)
        close(static_cast<int>(fd));
}

// Runs in the child, and exits unless the switch succeeds. The user gets the child's own pipes,
// because a script could not open /dev/stdin or /dev/stderr otherwise.
void switch_user(const User& user, const ChildDescriptors& fds) {
    (void)!fchown(STDIN_FILENO, user.uid, user.gid);
    if (fds.output >= 0)
        (void)!fchown(STDOUT_FILENO, user.uid, user.gid);
    if (fds.second >= 0)
        (void)!fchown(second_input, user.uid, user.gid);
    if (!become(user)) {
        os::write_all(STDERR_FILENO,
                      "muster: cannot switch the user (that needs CAP_SETUID and CAP_SETGID)\n");
        _exit(cannot_execute);
    }
}

// Runs in the child and uses only async-signal-safe calls. Signals are unblocked last, because the
// parent's handlers would write to descriptors that the parent uses.
[[noreturn]] void exec_child(Program& program, const ChildDescriptors& fds,
                             const std::optional<User>& user) {
    setpgid(0, 0);
    struct sigaction default_action{};
    default_action.sa_handler = SIG_DFL;
    for (int signal = 1; signal < NSIG; ++signal)
        sigaction(signal, &default_action, nullptr);
    dup2(fds.input, STDIN_FILENO);
    if (fds.output >= 0)
        dup2(fds.output, STDOUT_FILENO);
    if (fds.errors >= 0)
        dup2(fds.errors, STDERR_FILENO);
    if (fds.second >= 0)
        dup2(fds.second, second_input);
    close_from(fds.second >= 0 ? second_input + 1 : second_input);
    if (user)
        switch_user(*user, fds);
    sigset_t none;
    sigemptyset(&none);
    pthread_sigmask(SIG_SETMASK, &none, nullptr);
    program.execute();
}

// Returns a descriptor that already holds all of `bytes`, so the child cannot see partial input if
// the parent is killed. Uses a pipe, which programs expect, or a memfd if the input does not fit in
// a pipe. Returns an invalid descriptor and sets errno on failure.
os::Descriptor make_input(BytesView bytes) {
    Pipe pipe;
    if (!pipe.open())
        return {};
    set_nonblocking(pipe.writing);
    if (os::write_all(pipe.writing.get(), bytes))
        return std::move(pipe.reading);
    os::Descriptor file(memfd_create("input", MFD_CLOEXEC));
    if (!file || !Pipe::lift(file) || !os::write_all(file.get(), bytes) ||
        lseek(file.get(), 0, SEEK_SET) != 0) {
        return {};
    }
    return file;
}

}  // namespace

struct Child::Impl {
    explicit Impl(std::size_t output_limit) : tail(output_limit) {}
    ~Impl();
    Impl(const Impl&) = delete;
    Impl& operator=(const Impl&) = delete;

    std::optional<int> status();
    void read_output(std::size_t max_bytes, Bytes* copy);

    pid_t pid = -1;
    os::Descriptor exit_watch;  // readable once the child has exited
    os::Descriptor output;
    Tail tail;
    std::unique_ptr<Termination> termination;
    bool exited = false;
    bool reaped_elsewhere = false;  // reaped by other code, so the pid may have been reused
};

std::string describe_failure(const ExitResult& result) {
    constexpr int last_signal = 64;  // higher values are plain exit codes, such as ssh's 255
    if (result.status > signalled_status && result.status <= signalled_status + last_signal)
        return "killed by signal " + std::to_string(result.status - signalled_status);
    return result.status == 0 ? "" : "exit code " + std::to_string(result.status);
}

Child::Impl::~Impl() {
    unreaped_children().reap();
    if (pid < 0 || reaped_elsewhere)
        return;
    if (!exited) {
        const std::vector<pid_t> others = termination ? std::vector<pid_t>() : groups_below(pid);
        kill(-pid, SIGKILL);
        kill(pid, SIGKILL);  // the child may have moved to another group
        terminate_groups(others);
        if (termination)
            termination->on_leader_gone();
    }
    termination.reset();
    pollfd gone{exit_watch.get(), POLLIN, 0};
    poll(&gone, 1, reap_timeout_ms);
    if (waitpid(pid, nullptr, WNOHANG) == 0)
        unreaped_children().add(pid);
}

// Returns nullopt while the child runs. Does not reap it, so the pid stays reserved.
std::optional<int> Child::Impl::status() {
    siginfo_t info{};
    if (waitid(P_PID, static_cast<id_t>(pid), &info, WEXITED | WNOHANG | WNOWAIT) != 0) {
        reaped_elsewhere = true;
        return unknown_status;
    }
    if (info.si_pid == 0)
        return std::nullopt;
    return info.si_code == CLD_EXITED ? info.si_status : signalled_status + info.si_status;
}

void Child::Impl::read_output(std::size_t max_bytes, Bytes* copy) {
    char buffer[16 * 1024];
    while (output && max_bytes > 0) {
        const ssize_t size = read(output.get(), buffer, std::min(sizeof buffer, max_bytes));
        if (size < 0 && errno == EINTR)
            continue;
        if (size < 0 && errno == EAGAIN)
            return;
        if (size <= 0) {
            output.close();
            return;
        }
        const auto count = static_cast<std::size_t>(size);
        tail.add({buffer, count});
        if (copy != nullptr)
            copy->append(buffer, count);
        max_bytes -= count;
    }
}

Result<Child> Child::start(const Command& command) {
    unreaped_children().reap();
    Result<Program> program =
        Program::prepare(command.arguments, command.environment, command.directory);
    if (!program)
        return program.error();
    // Reserve the descriptors for watch_exit(), so that a shortage shows before the fork.
    Pipe reserved;
    if (!reserved.open())
        return error_of("cannot watch a process", command, errno);
    const os::Descriptor input = make_input(command.input);
    if (!input)
        return error_of("cannot create the input file", command, errno);
    const os::Descriptor second =
        command.second_input ? make_input(*command.second_input) : os::Descriptor();
    if (command.second_input && !second)
        return error_of("cannot create the input file", command, errno);
    Pipe output;
    if (command.capture_output && !output.open())
        return error_of("cannot create a pipe", command, errno);
    set_nonblocking(output.reading);
    auto impl = std::make_unique<Impl>(command.output_limit);
    {
        const os::SignalsBlocked blocked;
        impl->pid = fork();
        if (impl->pid == 0) {
            exec_child(*program,
                       {input.get(), output.writing.get(), second.get(),
                        command.captures_errors ? output.writing.get() : -1},
                       command.user);
        }
        if (impl->pid < 0)
            return error_of("cannot start a process", command, errno);
    }
    // Parent and child both call setpgid(), so the group exists whichever runs first.
    setpgid(impl->pid, impl->pid);
    reserved = {};
    impl->exit_watch = watch_exit(impl->pid);
    if (!impl->exit_watch)
        return error_of("cannot watch a process", command, errno);
    impl->output = std::move(output.reading);
    return Child(std::move(impl));
}

Child::Child(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Child::~Child() = default;
Child::Child(Child&& other) noexcept = default;
Child& Child::operator=(Child&& other) noexcept = default;

std::vector<int> Child::descriptors() const {
    std::vector<int> fds;
    if (impl_->exited)
        return fds;
    fds.push_back(impl_->exit_watch.get());
    if (impl_->output)
        fds.push_back(impl_->output.get());
    return fds;
}

std::optional<ExitResult> Child::process_events(Bytes* output) {
    if (impl_->exited)
        return std::nullopt;
    // Check for exit before reading, so that all output written before the exit is in the pipe.
    const std::optional<int> status = impl_->status();
    if (!status) {
        impl_->read_output(max_read_bytes, output);
        return std::nullopt;
    }
    // Read only what is buffered now, because other processes may keep writing forever.
    int left = 0;
    if (impl_->output && ioctl(impl_->output.get(), FIONREAD, &left) == 0)
        impl_->read_output(static_cast<std::size_t>(left) + 1, output);  // + 1 to detect EOF
    impl_->exited = true;
    if (impl_->termination)
        impl_->termination->on_leader_gone();
    const std::uint64_t written = impl_->tail.written();
    return ExitResult{*status, impl_->tail.take(), written};
}

void Child::signal(int number) const {
    if (!impl_->reaped_elsewhere)
        kill(-impl_->pid, number);
}

void Child::terminate() {
    if (!impl_->exited && !impl_->termination)
        impl_->termination = std::make_unique<Termination>(impl_->pid);
}

bool Child::is_terminating() {
    return impl_->termination && !impl_->termination->is_complete();
}

os::Descriptor Child::take_output() {
    return std::move(impl_->output);
}

pid_t Child::pid() const {
    return impl_->pid;
}

}  // namespace muster::process
