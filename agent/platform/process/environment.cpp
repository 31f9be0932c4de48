#include "agent/platform/process/environment.h"

#include <unistd.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <string_view>

namespace muster::process {

namespace {

bool is_inheritable(std::string_view name, bool inherit_serf) {
    static constexpr std::string_view systemd_variables[] = {
        "NOTIFY_SOCKET", "WATCHDOG_USEC",  "WATCHDOG_PID",         "LISTEN_FDS",
        "LISTEN_PID",    "LISTEN_FDNAMES", "CREDENTIALS_DIRECTORY"};
    if (name.starts_with("SERF_"))
        return inherit_serf;
    return !name.starts_with("MUSTER_") && std::ranges::count(systemd_variables, name) == 0;
}

}  // namespace

std::vector<std::string> child_environment(const std::vector<std::string>& added,
                                           bool inherit_serf) {
    std::map<std::string_view, std::string_view> by_name;
    for (char** each = environ; *each != nullptr; ++each) {
        const std::string_view entry = *each;
        const std::string_view name = entry.substr(0, entry.find('='));
        if (name != entry && is_inheritable(name, inherit_serf))
            by_name.emplace(name, entry);
    }
    for (const std::string_view entry : added)
        by_name.insert_or_assign(entry.substr(0, entry.find('=')), entry);
    std::vector<std::string> entries;
    entries.reserve(by_name.size());
    for (const auto& [name, entry] : by_name)
        entries.emplace_back(entry);
    return entries;
}

}  // namespace muster::process
