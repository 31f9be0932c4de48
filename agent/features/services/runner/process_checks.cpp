#include "agent/features/services/runner/process_checks.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "agent/features/services/http_check.h"
#include "agent/features/services/runner/http_response.h"
#include "agent/platform/process/environment.h"

namespace muster::services {
namespace {

static_assert(process_exit_time > process::ProcessPool::grace_period);

// Leaves room for the exit code in front of the command's output.
constexpr std::size_t command_output_size = max_output_size - 32;

CheckResult result_of(const CheckSpec& spec, const process::ExitResult& end) {
    if (spec.tls)
        return curl_failure(end.status, end.output);
    // Cutting first could leave part of a secret.
    Bytes output = hide_secrets(spec, end.output);
    output.erase(output.find_last_not_of(" \t\r\n") + 1);
    output.erase(0, output.size() - std::min(output.size(), command_output_size));
    if (end.status == 0)
        return {true, std::move(output)};
    return {false, process::describe_failure(end) + (output.empty() ? "" : ": " + output)};
}

process::Command command_of(const InstanceName& name, const CheckSpec& spec,
                            const std::vector<Endpoint>& targets) {
    std::vector<std::string> variables{"MUSTER_SERVICE=" + name.service,
                                       "MUSTER_SERVICE_ID=" + name.id,
                                       "MUSTER_ADDR=" + targets.front().to_string()};
    for (const auto& [key, value] : spec.environment)
        variables.emplace_back(key).append("=").append(value);
    process::Command command;
    command.environment = process::child_environment(variables);
    command.arguments = spec.tls ? curl_arguments() : spec.arguments;
    if (spec.tls)
        command.input = curl_configuration(spec, targets);
    return command;
}

// Gives curl's output to the parser of plain HTTP checks, so that both kinds are judged alike.
class CurlOutput {
public:
    explicit CurlOutput(const CheckSpec& spec) : response_(spec) {}

    // Returns the result once there is one. For curl's own errors, wait for its exit.
    std::optional<CheckResult> feed(BytesView bytes) {
        response_.feed(bytes);
        const std::optional<CheckResult>& result = response_.result();
        return result && result->output.starts_with("HTTP/") ? result : std::nullopt;
    }

private:
    HttpResponse response_;
};

}  // namespace

TimePoint ProcessChecks::free_at() const {
    if (started_.size() < max_busy)
        return TimePoint::min();
    return *std::prev(started_.end(), max_busy) + busy_time;
}

void ProcessChecks::start(TimePoint now, const InstanceName& name, const CheckSpec& spec,
                          const std::vector<Endpoint>& targets, const CheckDone& done) {
    const auto pending = std::make_shared<CheckDone>(done);
    const auto report = [pending](std::optional<CheckResult> result) {
        if (const CheckDone callback = std::exchange(*pending, nullptr))
            callback(std::move(result));
    };
    const auto on_exit = [this, now, spec, report](const process::ProcessPool::Completion& run) {
        started_.erase(started_.find(now));
        report(run.timed_out ? std::nullopt : std::optional(result_of(spec, run.end)));
    };
    process::ProcessPool::Reader reader;
    if (spec.tls) {
        reader = [output = std::make_shared<CurlOutput>(spec), report](BytesView bytes) {
            const std::optional<CheckResult> result = output->feed(bytes);
            if (result)
                report(result);
            return result.has_value();
        };
    }
    if (auto result = pool_.start(command_of(name, spec, targets), now, spec.timeout, on_exit,
                                  std::move(reader));
        !result) {
        return done(CheckResult{false, result.error().text});
    }
    started_.insert(now);
}

}  // namespace muster::services
