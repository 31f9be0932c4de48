#include "agent/services/runner/check_runner.h"

#include <algorithm>
#include <utility>

#include "agent/process/environment.h"
#include "agent/services/http_check.h"

namespace muster::services {
namespace {

// Leaves room for the exit code in front of the command's output.
constexpr std::size_t command_output_size = max_output_size - 32;

CheckResult result_of(const process::ExitResult& end) {
    Bytes output = end.output;
    output.erase(output.find_last_not_of(" \t\r\n") + 1);
    if (end.status == 0)
        return {true, std::move(output)};
    return {false, process::describe_failure(end) + (output.empty() ? "" : ": " + output)};
}

}  // namespace

void CheckRunner::start(TimePoint now, const Spec& spec, const Endpoint& target,
                        const CheckDone& done) {
    if (spec.check != CheckKind::Command) {
        std::string request = spec.check == CheckKind::Http ? http_request(target, spec.path) : "";
        return sockets_.start(target, std::move(request), now + spec.timeout, done);
    }
    if (const Result<void> result = start_command(now, spec, target, done); !result)
        done(CheckResult{false, result.error().text});
}

Result<void> CheckRunner::start_command(TimePoint now, const Spec& spec, const Endpoint& target,
                                        const CheckDone& done) {
    process::Command command;
    command.arguments = spec.arguments;
    command.environment = process::child_environment({"MUSTER_SERVICE=" + spec.name.service,
                                                      "MUSTER_SERVICE_ID=" + spec.name.id,
                                                      "MUSTER_ADDR=" + target.to_string()});
    command.output_limit = command_output_size;
    return pool_.start(command, now, spec.timeout,
                       [done](const process::ProcessPool::Completion& run) {
                           done(run.timed_out ? std::nullopt : std::optional(result_of(run.end)));
                       });
}

void CheckRunner::poll(TimePoint now) {
    sockets_.poll();
    pool_.on_readable(now);
}

void CheckRunner::tick(TimePoint now) {
    sockets_.tick(now);
    pool_.tick(now);
}

TimePoint CheckRunner::next_deadline() const {
    return std::min(sockets_.next_deadline(), pool_.next_deadline());
}

}  // namespace muster::services
