#include "agent/platform/process/stop_recipients.h"

#include <linux/kcmp.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <system_error>

#include "agent/platform/process/descendants.h"

namespace muster::process {

namespace {

std::filesystem::path proc_folder(pid_t pid) {
    return "/proc/" + std::to_string(pid);
}

// Returns an empty string if the link cannot be read.
std::string link_target(const std::filesystem::path& link) {
    std::error_code ignored;
    return std::filesystem::read_symlink(link, ignored);
}

// The process's name does not help, because for a script it is the script's. The executable is
// hidden if the process has another user, and may be busybox. argv[0] covers both cases.
bool is_shell(pid_t pid) {
    std::string first_argument;
    std::getline(std::ifstream(proc_folder(pid) / "cmdline"), first_argument, '\0');
    return is_shell_name(first_argument) || is_shell_name(link_target(proc_folder(pid) / "exe"));
}

std::string input_of(pid_t pid) {
    return link_target(proc_folder(pid) / "fd/0");
}

// Returns the rest of the line that starts with `key`, or an empty string.
std::string field_of(const std::filesystem::path& path, std::string_view key) {
    std::ifstream file(path);
    for (std::string line; std::getline(file, line);)
        if (line.starts_with(key))
            return line.substr(key.size());
    return {};
}

bool in_signal_set(pid_t pid, std::string_view set, int signal) {
    const std::string mask = field_of(proc_folder(pid) / "status", set);
    const std::uint64_t bits = std::strtoull(mask.c_str(), nullptr, 16);
    return ((bits >> (signal - 1)) & 1U) != 0;
}

bool catches(pid_t pid, int signal) {
    return in_signal_set(pid, "SigCgt:", signal);
}

bool ignores(pid_t pid, int signal) {
    return in_signal_set(pid, "SigIgn:", signal);
}

bool catches_or_ignores(pid_t pid, int signal) {
    return catches(pid, signal) || ignores(pid, signal);
}

// Returns true if the standard input of `child` is a /dev/null that it does not share with `shell`.
bool has_own_null_input(pid_t child, pid_t shell) {
    if (input_of(child) != "/dev/null")
        return false;
    if (const auto order = syscall(SYS_kcmp, shell, child, KCMP_FILE, 0UL, 0UL); order >= 0)
        return order != 0;
    // Containers often forbid kcmp(2).
    const auto flags = [](pid_t pid) { return field_of(proc_folder(pid) / "fdinfo/0", "flags:"); };
    const std::string input = input_of(shell);
    return !input.empty() && (input != "/dev/null" || flags(shell) != flags(child));
}

// Returns the pipes that `writer` writes to and does not read as its standard input.
std::vector<std::string> output_pipes(pid_t writer) {
    namespace fs = std::filesystem;
    std::vector<std::string> pipes;
    std::error_code error;
    for (fs::directory_iterator entry(proc_folder(writer) / "fd", error), end;
         !error && entry != end; entry.increment(error)) {
        std::error_code ignored;
        // The link's mode shows how the descriptor was opened.
        const fs::perms mode = entry->symlink_status(ignored).permissions();
        std::string target = link_target(entry->path());
        if (target.starts_with("pipe:") && (mode & fs::perms::owner_write) != fs::perms::none)
            pipes.push_back(std::move(target));
    }
    std::erase(pipes, input_of(writer));
    return pipes;
}

// Removes the processes that read the output of `writer` from `pids`, and returns them.
std::vector<pid_t> take_readers(std::vector<pid_t>& pids, pid_t writer) {
    const std::vector<std::string> pipes = output_pipes(writer);
    std::vector<pid_t> readers;
    for (const pid_t pid : pids)
        if (std::ranges::contains(pipes, input_of(pid)))
            readers.push_back(pid);
    for (const pid_t reader : readers)
        std::erase(pids, reader);
    return readers;
}

// A shell without job control starts a background job with a new /dev/null as its input, and with
// SIGINT and SIGQUIT ignored. A server may then install handlers for them. Neither sign is enough
// alone: a foreground command may have `</dev/null`, and system(3) ignores both signals.
bool starts_background_job(pid_t child, pid_t shell, std::vector<pid_t> siblings) {
    if (!catches_or_ignores(child, SIGINT) || !catches_or_ignores(child, SIGQUIT))
        return false;
    if (has_own_null_input(child, shell))
        return true;
    // bash does not replace the input of a pipeline, so its next command is the second sign.
    const std::vector<pid_t> readers = take_readers(siblings, child);
    return !ignores(shell, SIGINT) && std::ranges::any_of(readers, [](pid_t pid) {
        return ignores(pid, SIGINT) && ignores(pid, SIGQUIT);
    });
}

// Removes the background jobs from `children`, with the rest of their pipelines, and returns them.
std::vector<pid_t> take_background(std::vector<pid_t>& children, pid_t shell) {
    std::vector<pid_t> jobs;
    for (const pid_t child : children)
        if (starts_background_job(child, shell, children))
            jobs.push_back(child);
    for (const pid_t job : jobs)
        std::erase(children, job);
    for (std::size_t next = 0; next < jobs.size(); ++next) {
        const std::vector<pid_t> readers = take_readers(children, jobs[next]);
        jobs.append_range(readers);
    }
    return jobs;
}

// Leaves nothing to a trap if `signal` is nullopt.
StopPlan walk_shells(pid_t main, std::optional<int> signal) {
    StopPlan plan{{main}, {}};
    for (std::size_t next = 0; next < plan.immediate.size(); ++next) {
        const pid_t parent = plan.immediate[next];
        if (!is_shell(parent))
            continue;
        std::vector<pid_t> children = children_of(parent);
        take_readers(children, parent);
        if (signal && catches(parent, *signal)) {
            const std::vector<pid_t> jobs = take_background(children, parent);
            plan.left_to_trap.append_range(jobs);
        }
        plan.immediate.append_range(children);
    }
    return plan;
}

}  // namespace

bool is_shell_name(std::string_view program) {
    constexpr auto shells = std::to_array<std::string_view>(
        {"ash", "bash", "csh", "dash", "fish", "hush", "ksh", "lksh", "mksh", "oksh", "posh",
         "rbash", "sh", "tcsh", "yash", "zsh"});
    program.remove_prefix(program.rfind('/') + 1);
    if (program.starts_with('-'))  // a login shell
        program.remove_prefix(1);
    program = program.substr(0, program.find_last_not_of("0123456789.-") + 1);  // as in ksh93
    return std::ranges::contains(shells, program);
}

std::vector<pid_t> stop_recipients(pid_t main) {
    return walk_shells(main, std::nullopt).immediate;
}

StopPlan plan_stop(pid_t main, int signal) {
    return walk_shells(main, signal);
}

}  // namespace muster::process
