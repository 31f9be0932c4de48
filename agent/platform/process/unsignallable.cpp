#include "agent/platform/process/unsignallable.h"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <fstream>

#include "agent/platform/process/descendants.h"

namespace muster::process {

std::vector<pid_t> unsignallable_descendants(const std::vector<pid_t>& excluded) {
    std::vector<pid_t> pids = own_descendants(excluded);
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
