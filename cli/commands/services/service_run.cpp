#include "cli/commands/services/service_run.h"

#include <poll.h>
#include <sys/epoll.h>

#include <cerrno>
#include <chrono>

#include "agent/os/descriptor.h"
#include "agent/process/supervisor.h"
#include "agent/process/unsignallable.h"
#include "cli/commands/services/attacher.h"
#include "cli/termination_signals.h"
#include "swim/base/errno_text.h"

namespace muster::cli {

namespace {

// Runs one command through its phases: serving, lingering and exiting.
class ServiceGuard {
public:
    // REQUIRES: `context` outlives the guard.
    explicit ServiceGuard(const Context& context) : context_(context) {}

    ExitStatus run(const api::ServiceAttachRequest& request,
                   const std::vector<std::string>& command, Duration linger);

private:
    // From SIGTERM to SIGKILL, for processes that outlive the command or this guard.
    static constexpr auto orphan_grace = std::chrono::seconds(10);

    static bool is_stop_signal(int signal) {
        return signal == SIGTERM || signal == SIGINT || signal == SIGQUIT;
    }

    Result<void> watch_events();
    int take_stop_signal();
    bool wait_for(int descriptor, Deadline deadline) const;
    bool has_exited() const { return wait_for(process_.exit_descriptor(), Clock::now()); }
    ExitStatus wait_for_exit();

    const Context& context_;
    TerminationSignals signals_{SIGQUIT, SIGUSR1, SIGUSR2};
    process::SupervisedProcess process_;
    os::Descriptor events_;  // readable if a signal is pending or the command has exited
};

ExitStatus ServiceGuard::run(const api::ServiceAttachRequest& request,
                             const std::vector<std::string>& command, Duration linger) {
    // Start before connecting. The supervisor is a fork, and would keep the connection open.
    if (auto result = process_.start({command, {}, orphan_grace}, {never, never}); !result)
        return context_.fail(result.error());
    if (auto result = watch_events(); !result)
        return context_.fail(result.error());

    int stop_signal = 0;
    bool was_attached = false;
    {
        Attacher attacher(context_, request, events_.get());
        while (stop_signal == 0 && !has_exited()) {
            attacher.run_until_cancelled();
            stop_signal = take_stop_signal();
        }
        if (stop_signal != 0)
            attacher.announce_stop();
        was_attached = attacher.was_attached();
    }
    if (stop_signal != 0) {
        // Keep serving until the other hosts have stopped sending requests.
        const Clock::time_point end = Clock::now() + (was_attached ? linger : Duration::zero());
        while (Clock::now() < end && !has_exited() && take_stop_signal() == 0)
            wait_for(events_.get(), end);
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

// Returns true if `descriptor` is readable. Also returns early when a signal is pending.
bool ServiceGuard::wait_for(int descriptor, Deadline deadline) const {
    pollfd fds[] = {{descriptor, POLLIN, 0}, {signals_.descriptor(), POLLIN, 0}};
    return poll(fds, 2, api::poll_timeout_until(deadline)) > 0 && fds[0].revents != 0;
}

ExitStatus ServiceGuard::wait_for_exit() {
    for (;;) {
        if (const int signal = signals_.take(); signal != 0)
            process_.send_signal(signal);
        if (!wait_for(process_.descriptor(), std::nullopt))
            continue;
        const std::optional<process::CommandExit> end = process_.read_exit();
        if (!process_.survivors().empty())
            return context_.fail(process::survivors_text(process_.survivors()));
        if (end && end->orphaned)
            context_.warn("the command was terminated because its supervisor process was killed");
        if (end)
            return static_cast<ExitStatus>(end->status);
    }
}

}  // namespace

ExitStatus run_service(const Context& context, const api::ServiceAttachRequest& request,
                       const std::vector<std::string>& command, Duration linger) {
    if (auto result = check_attachable(context, request); !result)
        return context.fail(service_error_text(result.error()));
    return ServiceGuard(context).run(request, command, linger);
}

}  // namespace muster::cli
