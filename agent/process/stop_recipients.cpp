#include "agent/process/stop_recipients.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <string>
#include <system_error>

#include "agent/process/descendants.h"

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

// Returns the pipes that `shell` writes to and does not read as its standard input.
std::vector<std::string> output_pipes(pid_t shell) {
    namespace fs = std::filesystem;
    std::vector<std::string> pipes;
    std::error_code error;
    for (fs::directory_iterator entry(proc_folder(shell) / "fd", error), end;
         !error && entry != end; entry.increment(error)) {
        std::error_code ignored;
        // The link's mode shows how the descriptor was opened.
        const fs::perms mode = entry->symlink_status(ignored).permissions();
        std::string target = link_target(entry->path());
        if (target.starts_with("pipe:") && (mode & fs::perms::owner_write) != fs::perms::none)
            pipes.push_back(std::move(target));
    }
    std::erase(pipes, link_target(proc_folder(shell) / "fd/0"));
    return pipes;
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
    return std::find(shells.begin(), shells.end(), program) != shells.end();
}

std::vector<pid_t> stop_recipients(pid_t main) {
    std::vector<pid_t> found{main};
    for (std::size_t next = 0; next < found.size(); ++next) {
        const pid_t parent = found[next];
        if (!is_shell(parent))
            continue;
        const std::vector<std::string> pipes = output_pipes(parent);
        for (const pid_t child : children_of(parent)) {
            const std::string input = link_target(proc_folder(child) / "fd/0");
            if (std::find(pipes.begin(), pipes.end(), input) == pipes.end())
                found.push_back(child);
        }
    }
    return found;
}

}  // namespace muster::process
