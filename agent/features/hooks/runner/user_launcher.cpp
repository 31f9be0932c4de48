#include "agent/features/hooks/runner/user_launcher.h"

#include <sys/epoll.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <vector>

#include "agent/features/hooks/runner/user_command.h"
#include "agent/features/hooks/user/variables.h"
#include "agent/platform/process/program.h"
#include "swim/base/errno_text.h"

namespace muster::hooks {

namespace {

// A delivery may first wait for a run of an earlier runner, and then take its own timeout.
Duration longest_wait_for_runner(Duration timeout) {
    return 2 * timeout + std::chrono::seconds(30);
}

process::ProcessPool::Completion completion_of(const RunReport& report) {
    return {.end = {.status = report.status, .output = report.output},
            .timed_out = report.timed_out,
            .error = report.error};
}

}  // namespace

Result<void> UserLauncher::open() {
    epoll_ = os::Descriptor(epoll_create1(EPOLL_CLOEXEC));
    if (!epoll_)
        return Error{"cannot create an epoll instance for the runner: " + errno_text(errno)};
    return {};
}

void UserLauncher::watch(const Connection& connection, int operation) const {
    epoll_event event{};
    event.events = connection.channel.has_output() ? EPOLLIN | EPOLLOUT : EPOLLIN;
    (void)epoll_ctl(epoll_.get(), operation, connection.channel.descriptor(), &event);
}

void UserLauncher::adopt(UserSetup setup) {
    if (setup.refusals != refusals_)
        for (const std::string& sentence : describe_refusals(setup))
            log_(Notice::Level::Warning, sentence);
    if (lacks_runner() && setup.runner.is_open())
        log_(Notice::Level::Info, "connected to the runner of the hooks with `user`");
    refusals_ = std::move(setup.refusals);
    users_ = std::move(setup.users);
    needs_runner_ = setup.needs_runner;
    current_ = nullptr;
    std::erase_if(connections_, [](const Connection& each) { return each.runs.empty(); });
    if (setup.runner.is_open()) {
        current_ = &connections_.emplace_back(std::move(setup.runner));
        watch(*current_, EPOLL_CTL_ADD);
    }
}

std::string UserLauncher::blocked_reason(const Spec& spec) const {
    if (!has_user(spec))
        return "";
    if (const auto refusal = refusals_.find(spec.name); refusal != refusals_.end())
        return refusal->second;
    if (current_ == nullptr && !users_.contains(spec.name))
        return "the agent has no connection to the runner (see `journalctl -u 'musterd-runner*'`)";
    return "";
}

Result<void> UserLauncher::start(const Spec& spec, const std::string& api, RunRequest request,
                                 TimePoint now, Done done) {
    if (std::string reason = blocked_reason(spec); !reason.empty())
        return Error{std::move(reason)};
    request.id = ++last_id_;
    request.hook = spec.name;
    request.invocation.environment = event_variables(std::move(request.invocation.environment));
    const Duration timeout = request.timeout;
    if (current_ == nullptr) {
        const Result<process::Command> command =
            make_user_command(spec, users_.at(spec.name), api, std::move(request));
        if (!command)
            return command.error();
        return processes_.start(*command, now, timeout, std::move(done));
    }
    const Bytes message = encode(request);
    if (message.size() > max_runner_message)
        return Error{"its input exceeds the limit of 16 MiB for a hook with `user`"};
    if (!current_->channel.send(message))
        return Error{"the runner has exited"};
    current_->runs.emplace(request.id,
                           Run{std::move(done), now + longest_wait_for_runner(timeout)});
    watch(*current_, EPOLL_CTL_MOD);
    return {};
}

void UserLauncher::on_readable() {
    // A callback can start further runs, so the callbacks come last.
    std::vector<std::pair<Done, RunReport>> finished;
    for (Connection& connection : connections_) {
        connection.channel.flush();
        for (const Bytes& message : connection.channel.receive()) {
            std::optional<RunReport> report = decode_run_report(message);
            if (!report)
                connection.channel.close();
            else if (auto run = connection.runs.extract(report->id))
                finished.emplace_back(std::move(run.mapped().done), *std::move(report));
        }
        if (connection.channel.is_open())
            watch(connection, EPOLL_CTL_MOD);
    }
    remove_ended("the runner has exited");
    for (const auto& [done, report] : finished)
        done(completion_of(report));
}

void UserLauncher::tick(TimePoint now) {
    if (now < next_deadline())
        return;
    for (Connection& connection : connections_) {
        if (std::ranges::any_of(connection.runs,
                                [&](const auto& run) { return now >= run.second.deadline; })) {
            connection.channel.close();
        }
    }
    remove_ended("the runner has stopped answering");
}

// Removes the connections that are closed or no longer needed, and fails their runs.
void UserLauncher::remove_ended(const std::string& why) {
    if (current_ != nullptr && !current_->channel.is_open()) {
        current_ = nullptr;
        log_(Notice::Level::Warning, why + "; hooks with `user` wait for a new one");
    }
    std::map<std::uint64_t, Run> lost;
    for (Connection& connection : connections_)
        if (!connection.channel.is_open())
            lost.merge(connection.runs);
    std::erase_if(connections_,
                  [&](const Connection& each) { return each.runs.empty() && &each != current_; });
    for (const auto& [id, run] : lost)
        run.done(completion_of({.status = process::cannot_execute, .error = why}));
}

TimePoint UserLauncher::next_deadline() const {
    TimePoint next = never;
    for (const Connection& connection : connections_)
        for (const auto& [id, run] : connection.runs)
            next = std::min(next, run.deadline);
    return next;
}

std::size_t UserLauncher::count() const {
    std::size_t runs = 0;
    for (const Connection& connection : connections_)
        runs += connection.runs.size();
    return runs;
}

}  // namespace muster::hooks
