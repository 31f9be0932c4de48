#include "agent/runtime/join_command.h"

#include <algorithm>
#include <utility>

#include "agent/platform/format/escape.h"
#include "agent/platform/format/input.h"
#include "agent/platform/net/seed.h"
#include "agent/platform/process/environment.h"

namespace muster {

JoinCommand::JoinCommand(EventLoop& loop, std::vector<std::string> arguments, Done done)
    : loop_(loop), arguments_(std::move(arguments)), done_(std::move(done)) {}

Result<void> JoinCommand::open() {
    Result<void> result = pool_.open();
    if (result)
        loop_.watch(pool_.descriptor(), [this] { pool_.on_readable(loop_.now()); });
    return result;
}

bool JoinCommand::start(TimePoint now) {
    if (pool_.count() > 0 || now < not_before_)
        return false;
    not_before_ = now + min_interval;
    process::Command command;
    command.arguments = arguments_;
    command.environment = process::child_environment({});
    command.output_limit = max_output;
    command.captures_errors = false;  // a warning must not be read as a host name
    const Result<void> result = pool_.start(
        command, now, timeout,
        [this](const process::ProcessPool::Completion& run) { done_(read_seeds(run)); });
    if (!result)
        loop_.post([this, result] { done_(result.error()); });
    return true;
}

Result<JoinCommand::Output> JoinCommand::read_seeds(const process::ProcessPool::Completion& run) {
    if (run.timed_out)
        return Error{"the command did not finish within 30 s"};
    if (run.end.status != 0) {
        return Error{"the command failed (" + process::describe_failure(run.end) +
                     "); the agent's standard error has its messages"};
    }
    if (run.end.written > max_output)
        return Error{"the command printed more than 64 KiB: make it list fewer hosts"};
    Output output;
    for (std::string_view rest = run.end.output; !rest.empty();) {
        const std::string_view line = rest.substr(0, rest.find('\n'));
        rest.remove_prefix(std::min(rest.size(), line.size() + 1));
        // Some inventories print their addresses on one line.
        std::string words(line.substr(0, line.find('#')));
        std::ranges::replace_if(words, [](char c) { return c == ' ' || c == '\t'; }, ',');
        for (std::string& seed : format::split_list(words)) {
            const Result<net::Seed> parsed = net::parse_seed(seed, 1);
            if (!parsed && output.skipped.empty())
                output.skipped = "a word was skipped: " + format::printable(parsed.error().text);
            else if (parsed && output.seeds.size() < max_seeds)
                output.seeds.push_back(std::move(seed));
        }
    }
    return output;
}

}  // namespace muster
