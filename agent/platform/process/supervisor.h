// Runs a user's command under a supervisor process. The supervisor has its own session and
// adopts the command's orphans (PR_SET_CHILD_SUBREAPER). It terminates all of them when the lease
// expires or when the guard exits. The guard is the `muster run` or `muster lock` process, which
// passes the lease's deadlines to the supervisor. `muster service run` is a guard with deadlines of
// `never`.
//
// If the guard has a terminal, the command stays in the guard's process group, so that it is part
// of the shell's job. Otherwise it runs in the supervisor's group.
//
// If a cgroup can be created, the command runs in it and the kernel kills it as a whole. Without
// one, a process that the guard may not signal survives, and is reported. If the supervisor dies,
// the kernel kills the command's processes (kill_switch.h), even if the guard is dead too. On a
// terminal, a third process kills those that the kernel misses (reaper.h).
//
// The guard enforces the same deadlines, so either process covers for the other if that one is
// killed or stopped. The guard kills and reaps every descendant that it gains after start(), so it
// must not start other children. Use this only in the CLI, never in the daemon. Descendants
// that existed before start() are left alone: a shell that execs the guard may hand down a child
// such as `> >(gzip)`.
//
// Thread safety: use only in a single-threaded process.
#pragma once

#include <sys/types.h>

#include <csignal>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "agent/platform/os/descriptor.h"
#include "agent/platform/process/command_cgroup.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::process {

// Returns true if this process has a controlling terminal.
bool has_terminal();
// Returns true for SIGTERM, SIGINT and SIGQUIT, unless this process ignores the signal.
bool is_stop_request(int signal);

// How to treat the processes of a command other than its main one.
struct ChildPolicy {
    // From the main process's exit to SIGTERM. nullopt selects 10 s, and ends the wait as soon as
    // no process is left in the command's session.
    std::optional<Duration> wait = {};
    bool signal_all = false;  // all of them get forwarded signals
};

struct SupervisedCommand {
    std::vector<std::string> arguments;  // argv, starting with the program
    std::vector<std::pair<std::string, std::string>> environment;  // added to the guard's own
    Duration grace{};                                              // from SIGTERM to SIGKILL
    ChildPolicy children = {};
};

// Replaces this process with the command, for one that holds no lease. Returns only if the command
// is malformed. If its program cannot be executed, the process exits with 126 or 127.
// REQUIRES: this process has not blocked any signals, because the command would inherit that.
Error exec_unsupervised(const SupervisedCommand& command);

// When to signal the command unless the lease is renewed.
struct KillDeadlines {
    TimePoint terminate;  // SIGTERM
    TimePoint kill;       // SIGKILL
};

// How the command exited.
struct CommandExit {
    int status = 0;            // the exit code, or 128 plus the signal number
    bool lost = false;         // terminated because the lease was lost
    bool orphaned = false;     // terminated because the supervisor was killed; implies `lost`
    bool interrupted = false;  // the main process died of SIGINT
    // Names the processes that were terminated because they outlived the main one, if any.
    char leftovers[320] = {};
};

// The guard's handle to one supervised command.
class SupervisedProcess {
public:
    SupervisedProcess() = default;
    ~SupervisedProcess();
    SupervisedProcess(const SupervisedProcess&) = delete;
    SupervisedProcess& operator=(const SupervisedProcess&) = delete;

    // Starts the command with the given deadlines. Returns a human-readable error on failure.
    // REQUIRES: SIGCHLD is not ignored, and the signals that the guard waits for are blocked.
    Result<void> start(const SupervisedCommand& command, const KillDeadlines& deadlines);
    // Replaces the deadlines. Has no effect once termination has started.
    void set_deadlines(const KillDeadlines& deadlines) const;
    // Forwards a signal that the guard has received to the processes that would have got it without
    // a guard, unless they have it already. A request to stop also goes to stop_recipients().
    void send_signal(int signal) const;
    // Returns a descriptor that becomes readable when the supervisor reports or exits.
    int descriptor() const { return report_; }
    // Returns a descriptor that becomes readable as soon as the command's own process or the
    // supervisor has exited. The report follows only once all descendants are gone too.
    int exit_descriptor() const { return exit_.get(); }
    // Reads the supervisor's report and calls kill_all(). Returns nullopt if no report could be
    // read. REQUIRES: descriptor() is readable.
    std::optional<CommandExit> read_exit();
    // Kills the remaining processes until none is left, or until it is clear that some cannot be
    // killed. Use when the supervisor fails to do so.
    void kill_all();
    // Returns the processes that kill_all() had no permission to kill.
    const std::vector<pid_t>& survivors() const { return survivors_; }
    // Returns the command's processes that cannot be signalled at present.
    std::vector<pid_t> unsignallable() const;
    bool has_cgroup() const { return static_cast<bool>(cgroup_); }

private:
    // Waits for the supervisor to exit, and kills what it leaves behind.
    [[noreturn]] void run_reaper(pid_t supervisor);

    CommandCgroup cgroup_;
    std::vector<pid_t> preexisting_;  // the guard's descendants from before start()
    std::vector<pid_t> survivors_;
    pid_t pid_ = -1;
    int control_ = -1;
    int report_ = -1;
    os::Descriptor exit_;
};

}  // namespace muster::process
