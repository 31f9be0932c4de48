#include "cli/commands/leased_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <chrono>

#include "agent/platform/process/program.h"
#include "agent/platform/process/unsignallable.h"
#include "cli/commands/watch/event_command.h"
#include "swim/base/errno_text.h"

namespace muster::cli {

namespace {

// The first check is early, because a command usually changes its user as it starts.
constexpr auto first_permission_check = std::chrono::milliseconds(50);
constexpr auto permission_check_interval = std::chrono::seconds(1);

process::KillDeadlines deadlines_of(const Lease& lease) {
    return {lease.countdown().terminate_at(), lease.countdown().kill_at()};
}

// A nested wrapper's name would read as if this process were meant.
std::string subject_of(const std::string& name) {
    return name == "muster" ? "the command" : name;
}

}  // namespace

std::string program_name(const std::vector<std::string>& command) {
    return command.front().substr(command.front().rfind('/') + 1);
}

std::optional<RunExit> check_program(const std::vector<std::string>& command,
                                     const std::string& prefix) {
    const auto program = process::Program::prepare(command, inherited_environment(), "");
    if (!program)
        return RunExit{static_cast<int>(ExitStatus::Error), program.error().text};
    const int error = program->check_executable();
    if (error == 0)
        return std::nullopt;
    return RunExit{error == ENOENT ? process::not_found : process::cannot_execute,
                   fmt::format("{}cannot run {}: {}", prefix, command.front(), errno_text(error))};
}

Result<RunExit> LeasedCommand::run(const process::SupervisedCommand& command, Lease& lease) {
    if (auto result = process_.start(command, deadlines_of(lease)); !result)
        return result.error();
    TimePoint next_renewal = lease.next_renewal(clock_.now());
    next_permission_check_ = clock_.now() + first_permission_check;
    bool was_killed = false;
    const auto is_renewing = [&](TimePoint at) {
        return next_renewal != never && !lease.countdown().is_terminating(at);
    };
    for (;;) {
        if (const TimePoint now = clock_.now(); now >= lease.countdown().kill_at()) {
            process_.kill_all();  // in case the supervisor has not done so
            if (has_survivors())
                return survived();
            was_killed = true;
        } else if (is_renewing(now) && now >= next_renewal) {
            lease.renew(lease.countdown().terminate_at() - now);
            process_.set_deadlines(deadlines_of(lease));
            next_renewal = lease.next_renewal(clock_.now());
            if (is_renewing(clock_.now()))
                check_permissions(now);
        }
        // Poll after every renewal, so that slow ones cannot hide a signal or the command's exit.
        const TimePoint now = clock_.now();
        const Duration left = (is_renewing(now) ? next_renewal : lease.countdown().kill_at()) - now;
        if (!signals_.wait(process_,
                           Clock::now() + std::min<Duration>(left, std::chrono::seconds(1)))) {
            continue;
        }
        const std::optional<process::CommandExit> end = process_.read_exit();
        if (has_survivors())
            return survived();
        const std::string terminated = subject_of(options_.name) + " was terminated because ";
        if (end && end->orphaned && !was_killed)
            return RunExit{options_.lost_status, terminated + "its supervisor process was killed"};
        if (end && (end->lost || end->orphaned))
            return RunExit{options_.lost_status, terminated + lease.loss_text()};
        if (end)
            return signals_.exit_like(*end);
    }
}

// Warns once if the command has a process that cannot be signalled. The guard does this because it
// may block on stderr: the supervisor still enforces the deadlines.
void LeasedCommand::check_permissions(TimePoint now) {
    if (now < next_permission_check_)
        return;
    const std::vector<pid_t> pids = process_.unsignallable();
    next_permission_check_ = pids.empty() ? now + permission_check_interval : never;
    if (pids.empty())
        return;
    const std::string remedy = "run " + std::string(options_.caller) + " as root";
    const std::string risk =
        process_.has_cgroup()
            ? "it will get no SIGTERM, and can be killed only while it stays in the command's "
              "cgroup (" +
                  remedy + ")"
            : fmt::format(
                  "it may keep running beside {}'s command ({}, or in a systemd unit with "
                  "Delegate=yes)",
                  options_.successor, remedy);
    context_.warn(fmt::format("no permission to signal {} of {}: {}",
                              process::describe_processes(pids), subject_of(options_.name), risk));
}

RunExit LeasedCommand::survived() const {
    return {static_cast<int>(ExitStatus::Error),
            fmt::format("{}; it may overlap with {}'s command",
                        process::survivors_text(process_.survivors()), options_.successor)};
}

}  // namespace muster::cli
