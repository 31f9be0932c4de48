#include "agent/process/unsignallable.h"

#include <dirent.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <fstream>
#include <memory>
#include <set>

#include "agent/process/descendants.h"

namespace muster::process {

namespace {

std::vector<pid_t> children_of(pid_t parent) {
    const std::string tasks = "/proc/" + std::to_string(parent) + "/task/";
    const std::unique_ptr<DIR, int (*)(DIR*)> threads(opendir(tasks.c_str()), &closedir);
    std::vector<pid_t> children;
    // The stream is not shared. NOLINTNEXTLINE(concurrency-mt-unsafe)
    while (const dirent* thread = threads ? readdir(threads.get()) : nullptr) {
        std::ifstream list(tasks + thread->d_name + "/children");
        for (pid_t child = 0; list >> child;)
            children.push_back(child);
    }
    return children;
}

// Unlike descendants_of(), this also finds a child that /proc hides from this user (hidepid).
std::vector<pid_t> walk_children(const std::vector<pid_t>& excluded) {
    std::set<pid_t> seen(excluded.begin(), excluded.end());
    std::vector<pid_t> found{getpid()};
    for (std::size_t next = 0; next < found.size(); ++next) {
        for (const pid_t child : children_of(found[next]))
            if (seen.insert(child).second)
                found.push_back(child);
    }
    found.erase(found.begin());
    return found;
}

}  // namespace

std::vector<pid_t> unsignallable_descendants(const std::vector<pid_t>& excluded) {
    const bool lists_children = access("/proc/thread-self/children", R_OK) == 0;
    std::vector<pid_t> pids =
        lists_children ? walk_children(excluded) : descendants_of(getpid(), excluded);
    std::erase_if(pids, [](pid_t pid) { return kill(pid, 0) == 0 || errno != EPERM; });
    return pids;
}

std::string describe_processes(const std::vector<pid_t>& pids) {
    constexpr std::size_t max_listed = 8;
    std::string text = pids.size() == 1 ? "process " : "processes ";
    for (std::size_t i = 0; i < std::min(pids.size(), max_listed); ++i) {
        const std::string pid = std::to_string(pids[i]);
        std::string name;
        std::getline(std::ifstream("/proc/" + pid + "/comm"), name);
        // A process chooses its own name, which may contain terminal escapes.
        std::replace_if(name.begin(), name.end(), [](char c) { return c < ' ' || c > '~'; }, '?');
        text += (i == 0 ? "" : ", ") + pid + (name.empty() ? "" : " (" + name + ")");
    }
    if (pids.size() > max_listed)
        text += " and " + std::to_string(pids.size() - max_listed) + " more";
    return text;
}

std::string survivors_text(const std::vector<pid_t>& pids) {
    return "the command is still running: no permission to kill " + describe_processes(pids) +
           " (kill it as root now)";
}

}  // namespace muster::process
