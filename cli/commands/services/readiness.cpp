#include "cli/commands/services/readiness.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include "agent/features/services/http_check.h"
#include "agent/features/services/runner/http_response.h"
#include "agent/frontends/api/client/connection.h"
#include "agent/platform/format/input.h"
#include "agent/platform/process/child.h"
#include "agent/platform/process/environment.h"

namespace muster::cli {

namespace {

constexpr auto readiness_timeout = std::chrono::seconds(10);

Result<void> check_ready_path(const std::string& path, const Endpoint& endpoint, int cancel_fd) {
    const api::Clock::time_point deadline = api::Clock::now() + readiness_timeout;
    const services::CheckSpec spec{.kind = services::CheckKind::Http, .path = path};
    auto connection = api::Connection::open_tcp(endpoint.to_string(), deadline, cancel_fd);
    if (!connection || !connection->send(services::http_request(spec, endpoint), deadline))
        return Error{"--ready-path: cannot send the request"};
    services::HttpResponse response(spec);
    std::array<char, 4096> buffer{};
    while (!response.is_complete() &&
           api::wait_for_input(connection->descriptor(), deadline, cancel_fd)) {
        const ssize_t size = ::read(connection->descriptor(), buffer.data(), buffer.size());
        response.feed({buffer.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0))});
    }
    const auto result = response.result().value_or(services::CheckResult{false, "timed out"});
    return result.passed ? Result<void>() : Error{"--ready-path: " + result.output};
}

Result<void> check_ready_command(const std::string& script, const Endpoint& endpoint,
                                 int cancel_fd) {
    const api::Clock::time_point deadline = api::Clock::now() + readiness_timeout;
    process::Command command;
    command.arguments = {"/bin/sh", "-c", script};
    command.environment = process::child_environment({"MUSTER_ADDR=" + endpoint.to_string()});
    command.output_limit = services::max_output_size;
    Result<process::Child> child = process::Child::start(command);
    if (!child)
        return child.error();
    for (;;) {
        if (const std::optional<process::ExitResult> end = child->process_events()) {
            if (end->status == 0)
                return {};
            const std::string output(format::trim(end->output));
            return Error{"--ready-command: " + process::describe_failure(*end) +
                         (output.empty() ? "" : ": " + output)};
        }
        std::vector<pollfd> waits{{cancel_fd, POLLIN, 0}};
        for (const int descriptor : child->descriptors())
            waits.push_back({descriptor, POLLIN, 0});
        ::poll(waits.data(), waits.size(), api::poll_timeout_until(deadline));
        if (waits.front().revents != 0 || api::Clock::now() >= deadline)
            return Error{"--ready-command: timed out"};
    }
}

}  // namespace

Result<void> check_readiness(const Readiness& readiness, const Endpoint& endpoint, int cancel_fd) {
    Result<void> result;
    if (!readiness.path.empty())
        result = check_ready_path(readiness.path, endpoint, cancel_fd);
    if (result && !readiness.command.empty())
        result = check_ready_command(readiness.command, endpoint, cancel_fd);
    return result;
}

}  // namespace muster::cli
