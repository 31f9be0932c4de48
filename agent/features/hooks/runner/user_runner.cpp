#include "agent/features/hooks/runner/user_runner.h"

#include <poll.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <optional>
#include <utility>

#include "agent/features/hooks/runner/channel.h"
#include "agent/features/hooks/runner/result_file.h"
#include "agent/features/hooks/runner/user_command.h"
#include "agent/features/hooks/test_invocation.h"
#include "agent/platform/os/clock.h"
#include "agent/platform/process/process_pool.h"
#include "agent/platform/process/program.h"

namespace muster::hooks {

namespace {

// No event tells a runner that another one has released a hook's file.
constexpr Duration lock_poll_interval = std::chrono::milliseconds(50);
// A peer that reads no report for this long loses its connection, so that the runner can exit.
constexpr Duration report_timeout = std::chrono::minutes(1);
// An agent runs up to max_concurrency deliveries of a hook, as many queries, and some tests.
constexpr std::size_t max_requests_per_hook = 3 * std::size_t{max_concurrency};

class UserRunner {
public:
    UserRunner(const RunnerConfig& config, os::Descriptor connection)
        : config_(config), channel_(std::move(connection)) {}

    Result<void> run(int stop) {
        if (auto opened = processes_.open(); !opened)
            return opened;
        greet();
        while (processes_.count() > 0 || (channel_.is_open() && stop >= 0)) {
            // An agent that does not read its reports gets no further runs.
            const auto awaited =
                static_cast<decltype(pollfd::events)>(channel_.has_output() ? POLLOUT : POLLIN);
            pollfd ready[] = {{channel_.descriptor(), awaited, 0},
                              {processes_.descriptor(), POLLIN, 0},
                              {stop, POLLIN, 0}};
            ::poll(ready, std::size(ready), wait_ms());
            if (ready[0].revents != 0 && channel_.has_output())
                channel_.flush();
            else if (ready[0].revents != 0)
                receive();
            if (ready[1].revents != 0)
                processes_.on_readable(clock_.now());
            if (ready[2].revents != 0)
                stop = -1;
            processes_.tick(clock_.now());
            for (auto& [name, hook] : hooks_)
                start_deliveries(hook);
            flush_deadline_ = channel_.has_output()
                                  ? std::min(flush_deadline_, clock_.now() + report_timeout)
                                  : never;
            if (clock_.now() >= flush_deadline_)
                channel_.close();
        }
        return outcome_;
    }

private:
    struct Hook {
        const Spec* spec;
        process::User user;
        std::vector<RunRequest> waiting = {};    // deliveries that wait for `results`
        std::optional<ResultFile> results = {};  // held while a delivery runs
        std::size_t running = 0;
        std::size_t running_deliveries = 0;
    };

    void greet() {
        Greeting greeting{.config_file = config_.config_file, .hooks = {}};
        for (const Spec& spec : config_.hooks) {
            Result<process::User> user = check_user_hook(spec);
            const Greeting::Hook entry{command_digest(spec), user ? "" : user.error().text};
            // The digest must be that of the hook that runs, also if a name is defined twice.
            if (greeting.hooks.emplace(spec.name, entry).second && user)
                hooks_.emplace(spec.name, Hook{&spec, *std::move(user)});
        }
        channel_.send(encode(greeting));
    }

    int wait_ms() {
        const TimePoint now = clock_.now();
        TimePoint next = std::min(processes_.next_deadline(), flush_deadline_);
        for (const auto& [name, hook] : hooks_)
            if (!hook.waiting.empty())
                next = std::min(next, now + lock_poll_interval);
        if (next == never)
            return -1;
        return static_cast<int>(
            std::chrono::ceil<std::chrono::milliseconds>(std::max(next, now) - now).count());
    }

    void receive() {
        for (const Bytes& message : channel_.receive()) {
            std::optional<RunRequest> request = decode_run_request(message);
            if (!request) {
                outcome_ = Error{"the agent has sent a malformed request"};
                return channel_.close();
            }
            accept(*std::move(request));
        }
    }

    void accept(RunRequest request) {
        const auto found = hooks_.find(request.hook);
        if (found == hooks_.end())
            return refuse(request.id, Error{"the runner has no such hook"});
        Hook& hook = found->second;
        if (hook.running + hook.waiting.size() >= max_requests_per_hook)
            return refuse(request.id, Error{"the runner has too many runs of this hook"});
        if (request.key.empty())
            return launch(hook, std::move(request));
        hook.waiting.push_back(std::move(request));
    }

    void refuse(std::uint64_t id, const Error& error) {
        channel_.send(
            encode(RunReport{.id = id, .status = process::cannot_execute, .error = error.text}));
    }

    // Starts the waiting deliveries once no other runner has one of this hook running.
    void start_deliveries(Hook& hook) {
        if (!channel_.is_open())
            hook.waiting.clear();
        if (!hook.waiting.empty() && !hook.results) {
            auto locked = ResultFile::lock(config_.results + "/" + hook.spec->name);
            if (locked)
                hook.results = *std::move(locked);
            else
                for (const RunRequest& request : std::exchange(hook.waiting, {}))
                    refuse(request.id, locked.error());
        }
        if (!hook.results)
            return;
        for (RunRequest& request : std::exchange(hook.waiting, {})) {
            auto earlier = hook.results->take(request.key, request.attempt);
            if (!earlier) {
                refuse(request.id, earlier.error());
            } else if (std::optional<RunReport>& report = *earlier) {
                report->id = request.id;
                channel_.send(encode(*report));
            } else {
                launch(hook, std::move(request));
            }
        }
        if (hook.running_deliveries == 0)
            hook.results.reset();
    }

    void launch(Hook& hook, RunRequest request) {
        const StoredResult run{request.key, request.attempt, {.id = request.id}};
        // The agent must not choose a moment at which root's command is killed halfway.
        const Duration timeout = std::clamp(
            request.timeout, std::min(hook.spec->timeout, max_test_timeout), hook.spec->timeout);
        // The program may have been replaced since the greeting.
        if (const Result<void> checked = check_hook_program(*hook.spec, hook.user); !checked)
            return refuse(run.report.id, checked.error());
        const Result<process::Command> command =
            make_user_command(*hook.spec, hook.user, config_.api, std::move(request));
        if (!command)
            return refuse(run.report.id, command.error());
        const Result<void> started =
            processes_.start(*command, clock_.now(), timeout,
                             [this, &hook, run](const process::ProcessPool::Completion& end) {
                                 on_finished(hook, run, end);
                             });
        if (!started)
            return refuse(run.report.id, started.error());
        ++hook.running;
        hook.running_deliveries += run.key.empty() ? 0U : 1U;
    }

    void on_finished(Hook& hook, StoredResult run, const process::ProcessPool::Completion& end) {
        run.report.status = end.end.status;
        run.report.timed_out = end.timed_out;
        run.report.output = end.end.output;
        const bool is_sent = channel_.send(encode(run.report));
        --hook.running;
        if (run.key.empty())
            return;
        --hook.running_deliveries;
        // The agent may exit before it has recorded a success. A failure that it has received must
        // not be kept, because it would take the place of the retry.
        if (run.report.is_success())
            run.report.output.clear();
        else if (is_sent)
            return;
        if (const Result<void> stored = hook.results->add(std::move(run)); !stored)
            config_.log(Notice::Level::Warning, stored.error().text);
    }

    const RunnerConfig& config_;
    Channel channel_;
    TimePoint flush_deadline_ = never;
    os::Clock clock_;
    std::map<std::string, Hook> hooks_;
    process::ProcessPool processes_;
    Result<void> outcome_;
};

}  // namespace

Result<void> serve_user_hooks(const RunnerConfig& config, os::Descriptor connection, int stop) {
    return UserRunner(config, std::move(connection)).run(stop);
}

}  // namespace muster::hooks
