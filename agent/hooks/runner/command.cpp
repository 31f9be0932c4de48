#include "agent/hooks/runner/command.h"

#include <unistd.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace muster::hooks {

namespace {

// Returns this process's environment without the variables that are meant only for it. Serf's
// handlers keep SERF_*, because they need variables such as SERF_RPC_ADDR to call `serf`.
std::map<std::string, std::string, std::less<>> inheritable_environment(const Spec& spec) {
    static constexpr std::string_view systemd_variables[] = {
        "NOTIFY_SOCKET", "WATCHDOG_USEC",  "WATCHDOG_PID",         "LISTEN_FDS",
        "LISTEN_PID",    "LISTEN_FDNAMES", "CREDENTIALS_DIRECTORY"};
    std::map<std::string, std::string, std::less<>> all;
    for (char** each = environ; *each != nullptr; ++each) {
        const std::string_view text = *each;
        const std::size_t equals = text.find('=');
        if (equals == std::string_view::npos)
            continue;
        const std::string_view name = text.substr(0, equals);
        if ((!is_reserved(name) || (spec.serf && name.starts_with("SERF_"))) &&
            std::find(std::begin(systemd_variables), std::end(systemd_variables), name) ==
                std::end(systemd_variables)) {
            all.emplace(name, text.substr(equals + 1));
        }
    }
    return all;
}

}  // namespace

process::Command make_command(const Spec& spec, Invocation invocation) {
    std::map<std::string, std::string, std::less<>> all = inheritable_environment(spec);
    for (const std::string& each : invocation.environment) {
        const std::size_t equals = each.find('=');
        all.insert_or_assign(each.substr(0, equals), each.substr(equals + 1));
    }
    process::Command command;
    command.arguments = spec.arguments;
    for (const auto& [name, value] : all)
        command.environment.push_back(std::string(name).append("=").append(value));
    command.directory = spec.directory;
    command.input = std::move(invocation.input);
    command.second_input = std::move(invocation.fd3_input);
    return command;
}

}  // namespace muster::hooks
