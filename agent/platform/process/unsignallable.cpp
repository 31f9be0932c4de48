#include "agent/platform/process/unsignallable.h"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <fstream>

#include "agent/platform/process/descendants.h"
#include "swim/base/lists.h"

namespace muster::process {

std::vector<pid_t> unsignallable_descendants(const std::vector<pid_t>& excluded) {
    std::vector<pid_t> pids = own_descendants(excluded);
    std::erase_if(pids, [](pid_t pid) { return kill(pid, 0) == 0 || errno != EPERM; });
    return pids;
}

std::string describe_processes(const std::vector<pid_t>& pids) {
    constexpr std::size_t max_listed = 8;
    return (pids.size() == 1 ? "process " : "processes ") +
           join_first(pids, max_listed, [](pid_t pid) {
               std::string name;
               std::getline(std::ifstream("/proc/" + std::to_string(pid) + "/comm"), name);
               // A process chooses its own name, which may contain terminal escapes.
               std::ranges::replace_if(name, [](char c) { return c < ' ' || c > '~'; }, '?');
               return std::to_string(pid) + (name.empty() ? "" : " (" + name + ")");
           });
}

std::string survivors_text(const std::vector<pid_t>& pids) {
    return "the command is still running: no permission to kill " + describe_processes(pids) +
           " (kill it as root now)";
}

}  // namespace muster::process
