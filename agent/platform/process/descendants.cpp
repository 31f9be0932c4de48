#include "agent/platform/process/descendants.h"

#include <dirent.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <system_error>

#include "swim/base/integers.h"

namespace muster::process {

namespace {

// Calls `visit` with each number in a folder of /proc. Returns false if the folder cannot be read.
template <class Visitor>
bool for_each_id(const std::string& folder, Visitor visit) {
    const std::unique_ptr<DIR, int (*)(DIR*)> entries(opendir(folder.c_str()), &closedir);
    // The stream is not shared. NOLINTNEXTLINE(concurrency-mt-unsafe)
    while (const dirent* entry = entries ? readdir(entries.get()) : nullptr)
        if (const std::optional<pid_t> id = leading_integer<pid_t>(entry->d_name))
            visit(*id);
    return entries != nullptr;
}

template <class Visitor>
void for_each_process(Visitor visit) {
    for_each_id("/proc", visit);
}

std::string threads_folder(pid_t pid) {
    return "/proc/" + std::to_string(pid) + "/task/";
}

std::string stat_of(pid_t pid) {
    const std::string path = "/proc/" + std::to_string(pid) + "/stat";
    const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "re"),
                                                               &std::fclose);
    char text[512];
    const std::size_t size = file ? std::fread(text, 1, sizeof text, file.get()) : 0;
    return {text, size};
}

// Returns the letter that `ps` shows as a process's or thread's state, or 0 if it cannot be read.
char state_of(pid_t pid) {
    const std::string stat = stat_of(pid);
    const std::size_t name_end = stat.rfind(')');
    return name_end != std::string::npos && name_end + 2 < stat.size() ? stat[name_end + 2] : '\0';
}

// A script can have that name too, but its executable is the interpreter. The executable of another
// user's process is hidden, and an upgrade appends " (deleted)" to its name.
bool is_muster(pid_t pid) {
    const std::string folder = "/proc/" + std::to_string(pid);
    std::string name;
    std::getline(std::ifstream(folder + "/comm"), name);
    if (name != "muster")
        return false;
    std::error_code error;
    const std::filesystem::path executable = std::filesystem::read_symlink(folder + "/exe", error);
    return error || executable.filename().native().starts_with(name);
}

bool kernel_lists_children() {
    return access("/proc/thread-self/children", R_OK) == 0;
}

std::vector<pid_t> listed_children(pid_t parent) {
    const std::string threads = threads_folder(parent);
    std::vector<pid_t> children;
    for_each_id(threads, [&](pid_t thread) {
        std::ifstream list(threads + std::to_string(thread) + "/children");
        for (pid_t child = 0; list >> child;)
            children.push_back(child);
    });
    return children;
}

// Unlike descendants_of(), this also finds a child that /proc hides from this user (hidepid).
std::vector<pid_t> walk_children(const std::vector<pid_t>& excluded) {
    std::set<pid_t> seen(excluded.begin(), excluded.end());
    std::vector<pid_t> found{getpid()};
    for (std::size_t next = 0; next < found.size(); ++next) {
        for (const pid_t child : listed_children(found[next]))
            if (seen.insert(child).second)
                found.push_back(child);
    }
    found.erase(found.begin());
    return found;
}

}  // namespace

// The format is "pid (name) state ppid ...". The name ends at the last parenthesis.
pid_t parent_in_stat(const std::string& stat) {
    const std::size_t name_end = stat.rfind(')');
    constexpr std::size_t state = 4;  // ") S "
    if (name_end == std::string::npos || stat.size() < name_end + state)
        return 0;
    return leading_integer<pid_t>(std::string_view(stat).substr(name_end + state)).value_or(0);
}

// The main thread may have exited before the others, so its state is not enough.
bool may_be_stopped(pid_t pid) {
    bool stopped = false;
    const bool visible = for_each_id(threads_folder(pid), [&](pid_t thread) {
        const char state = state_of(thread);
        stopped = stopped || state == 'T' || state == 't';
    });
    return visible ? stopped : kill(pid, 0) == 0 || errno == EPERM;
}

std::vector<pid_t> children_of(pid_t parent) {
    if (kernel_lists_children())
        return listed_children(parent);
    std::vector<pid_t> children;
    for_each_process([&](pid_t pid) {
        if (parent_in_stat(stat_of(pid)) == parent)
            children.push_back(pid);
    });
    return children;
}

std::vector<pid_t> descendants_of(pid_t root, const std::vector<pid_t>& excluded) {
    std::multimap<pid_t, pid_t> children;
    for_each_process([&](pid_t pid) { children.emplace(parent_in_stat(stat_of(pid)), pid); });
    std::vector<pid_t> found;
    std::vector<pid_t> next{root};
    while (!next.empty()) {
        const auto [begin, end] = children.equal_range(next.back());
        next.pop_back();
        for (auto child = begin; child != end; ++child) {
            if (std::ranges::contains(excluded, child->second))
                continue;
            found.push_back(child->second);
            next.push_back(child->second);
        }
    }
    return found;
}

std::vector<pid_t> own_descendants(const std::vector<pid_t>& excluded) {
    return kernel_lists_children() ? walk_children(excluded) : descendants_of(getpid(), excluded);
}

std::vector<pid_t> groups_below(pid_t leader) {
    std::vector<pid_t> groups;
    std::vector<pid_t> pids{leader};
    for (std::size_t next = 0; next < pids.size(); ++next) {
        const pid_t group = getpgid(pids[next]);
        if (group > 1 && group != leader && group != getpgrp() &&
            !std::ranges::contains(groups, group)) {
            groups.push_back(group);
        }
        if (is_muster(pids[next]))
            continue;
        const std::vector<pid_t> children = children_of(pids[next]);
        pids.append_range(children);
    }
    return groups;
}

bool is_running(pid_t pid) {
    const char state = state_of(pid);
    return state != 'Z' && state != '\0';
}

std::optional<pid_t> find_running_in(const std::vector<pid_t>& groups) {
    std::optional<pid_t> found;
    for_each_process([&](pid_t pid) {
        if (!found && std::ranges::contains(groups, getpgid(pid)) && is_running(pid))
            found = pid;
    });
    return found;
}

void signal_descendants(pid_t root, int signal) {
    for (const pid_t pid : descendants_of(root))
        kill(pid, signal);
}

}  // namespace muster::process
