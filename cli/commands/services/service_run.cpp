#include "cli/commands/services/service_run.h"

#include <sys/epoll.h>

#include <algorithm>
#include <cerrno>
#include <chrono>

#include "agent/frontends/api/protocol/ring.h"
#include "agent/frontends/api/protocol/status.h"
#include "agent/platform/os/descriptor.h"
#include "agent/platform/process/supervisor.h"
#include "agent/platform/process/unsignallable.h"
#include "cli/commands/services/attacher.h"
#include "swim/base/errno_text.h"

namespace muster::cli {

namespace {

constexpr Duration default_linger = std::chrono::seconds(2);
constexpr Duration max_ring_wait = std::chrono::seconds(30);
constexpr Duration ring_poll_interval = std::chrono::milliseconds(250);
// The other hosts change their rings, and their clients notice, within this time of this one.
constexpr Duration ring_spread_time = std::chrono::seconds(1);

// Returns true if this member still has its keys in a ring that is about to drop it.
bool is_leaving_ring(const Context& context) {
    const Result<api::StatsReply> stats = context.request(commands::stats);
    if (!stats)
        return false;
    const auto rings = stats->sections.find("ring_members");
    const auto is_leaving = [&](const auto& each) {
        const Result<api::RingReply> ring = context.request(commands::ring, {.ring = each.first});
        return ring && std::ranges::contains(ring->leaving, api::stat(*stats, "agent", "name"));
    };
    return rings != stats->sections.end() && std::ranges::any_of(rings->second, is_leaving);
}

// Runs one command through its phases: serving, lingering and exiting.
class ServiceGuard {
public:
    // REQUIRES: `context` outlives the guard.
    explicit ServiceGuard(const Context& context) : context_(context) {}

    Result<RunExit> run(const api::ServiceAttachRequest& request, const Readiness& readiness,
                        const std::vector<std::string>& command, std::optional<Duration> linger,
                        const process::ChildPolicy& children);

private:
    // From SIGTERM to SIGKILL, for processes that outlive the command or this guard.
    static constexpr auto orphan_grace = std::chrono::seconds(10);

    bool serve_for(Duration time);
    void keep_serving(std::optional<Duration> linger);
    static bool is_stop_signal(int signal) {
        return process::is_stop_request(signal) || signal == SIGQUIT;
    }

    Result<void> watch_events();
    int take_stop_signal();
    bool has_exited() const { return wait_for_input(process_.exit_descriptor(), Clock::now()); }
    Result<RunExit> wait_for_exit();

    const Context& context_;
    WrapperSignals signals_;
    process::SupervisedProcess process_;
    os::Descriptor events_;  // readable if a signal is pending or the command has exited
};

// Returns false if the command has exited or another signal has arrived meanwhile.
bool ServiceGuard::serve_for(Duration time) {
    for (const Clock::time_point end = Clock::now() + time; Clock::now() < end;
         wait_for_input(events_.get(), end)) {
        if (has_exited() || take_stop_signal() != 0)
            return false;
    }
    return true;
}

// Waits until the other hosts have stopped sending requests.
void ServiceGuard::keep_serving(std::optional<Duration> linger) {
    if (!serve_for(linger.value_or(default_linger)) || linger || !is_leaving_ring(context_))
        return;
    const Clock::time_point end = Clock::now() + max_ring_wait;
    while (Clock::now() < end && is_leaving_ring(context_))
        if (!serve_for(ring_poll_interval))
            return;
    serve_for(ring_spread_time);
}

Result<RunExit> ServiceGuard::run(const api::ServiceAttachRequest& request,
                                  const Readiness& readiness,
                                  const std::vector<std::string>& command,
                                  std::optional<Duration> linger,
                                  const process::ChildPolicy& children) {
    // Start before connecting. The supervisor is a fork, and would keep the connection open.
    if (auto result = process_.start({command, {}, orphan_grace, children}, {never, never});
        !result) {
        return result.error();
    }
    if (auto result = watch_events(); !result)
        return result.error();

    int stop_signal = 0;
    bool was_attached = false;
    {
        Attacher attacher(context_, request, readiness, events_.get());
        while (stop_signal == 0 && !has_exited()) {
            attacher.run_until_cancelled();
            stop_signal = take_stop_signal();
        }
        if (stop_signal != 0)
            attacher.announce_stop();
        was_attached = attacher.was_attached();
    }
    if (stop_signal != 0) {
        if (was_attached)
            keep_serving(linger);
        process_.send_signal(stop_signal);
    }
    return wait_for_exit();
}

Result<void> ServiceGuard::watch_events() {
    events_ = os::Descriptor(epoll_create1(EPOLL_CLOEXEC));
    for (const int descriptor : {signals_.descriptor(), process_.exit_descriptor()}) {
        epoll_event event{.events = EPOLLIN, .data = {}};
        if (!events_ || epoll_ctl(events_.get(), EPOLL_CTL_ADD, descriptor, &event) != 0)
            return Error{"cannot watch the command: " + errno_text(errno)};
    }
    return {};
}

// Returns a pending signal that asks the command to stop, or 0. Passes the other signals on.
int ServiceGuard::take_stop_signal() {
    for (int signal = 0; (signal = signals_.take()) != 0;) {
        if (is_stop_signal(signal))
            return signal;
        process_.send_signal(signal);
    }
    return 0;
}

Result<RunExit> ServiceGuard::wait_for_exit() {
    for (;;) {
        if (!signals_.wait(process_, std::nullopt))
            continue;
        const std::optional<process::CommandExit> end = process_.read_exit();
        if (!process_.survivors().empty())
            return Error{process::survivors_text(process_.survivors())};
        if (end && end->orphaned)
            context_.warn("the command was terminated because its supervisor process was killed");
        if (end)
            return signals_.exit_like(*end);
    }
}

}  // namespace

ExitStatus run_service(const Context& context, const api::ServiceAttachRequest& request,
                       const Readiness& readiness, const std::vector<std::string>& command,
                       std::optional<Duration> linger, const process::ChildPolicy& children) {
    if (auto result = check_attachable(context, request); !result)
        return context.fail(result.error().text);
    const Result<RunExit> result =
        ServiceGuard(context).run(request, readiness, command, linger, children);
    return report_exit(context, result);
}

}  // namespace muster::cli
