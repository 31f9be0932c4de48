#include "cli/commands/watch/event_command.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "agent/features/hooks/invocation.h"
#include "agent/platform/format/duration.h"

namespace muster::cli {

namespace {

// There is no notification when the processes that a command left behind exit, so poll for that.
constexpr int orphan_poll_ms = 50;

}  // namespace

EventCommand::Outcome EventCommand::run(const process::Command& command, Duration timeout,
                                        Duration shutdown_grace) {
    Result<process::Child> child = process::Child::start(command);
    if (!child)
        return {.started = false, .result = Error{"cannot be started: " + child.error().text}};
    Clock::time_point deadline = Clock::now() + std::chrono::ceil<Clock::duration>(timeout);
    bool terminating = false;
    bool timed_out = false;
    std::optional<process::ExitResult> end;
    for (;;) {
        std::vector<pollfd> fds{{signals_.descriptor(), POLLIN, 0}};
        for (const int descriptor : child->descriptors())
            fds.push_back({descriptor, POLLIN, 0});
        const int left_ms = api::poll_timeout_until(deadline);
        poll(fds.data(), fds.size(), end ? std::min(left_ms, orphan_poll_ms) : left_ms);
        const bool signalled = signals_.take() != 0;
        const bool begins_grace =
            signalled && !stop_requested_ && !terminating && shutdown_grace > Duration::zero();
        stop_requested_ = stop_requested_ || signalled;
        if (begins_grace)
            deadline = std::min(deadline, Clock::now() + shutdown_grace);
        if (!end)
            end = child->process_events();
        // During termination, every process of the command gets the same grace period.
        if (end && !child->is_terminating())
            break;
        const bool is_late = Clock::now() >= deadline;
        if ((!signalled || begins_grace) && !is_late)
            continue;
        timed_out = timed_out || (is_late && !terminating);
        const bool kills = std::exchange(terminating, true);
        if (kills)
            child->signal(SIGKILL);
        else
            child->terminate();
        if (end && kills)
            break;
        deadline = Clock::now() + grace;
    }
    if (timed_out)
        return {.result = Error{"timed out after " + format::duration_to_string(timeout)}};
    // A trap may exit with 0, although the command has not done its work.
    if (terminating)
        return {.result = Error{"was stopped"}};
    return {.result = end->status == 0 ? Result<void>() : Error{process::describe_failure(*end)}};
}

void EventCommand::wait(int descriptor, Deadline deadline) {
    if (stop_requested_)
        return;
    wait_for_input(descriptor, deadline, signals_.descriptor());
    stop_requested_ = signals_.take() != 0;
}

std::vector<std::string> inherited_environment() {
    std::vector<std::string> all;
    for (char** each = environ; *each != nullptr; ++each)
        if (!hooks::is_reserved(*each))
            all.emplace_back(*each);
    return all;
}

}  // namespace muster::cli
