#include "cli/commands/watch/event_command.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "agent/hooks/invocation.h"

namespace muster::cli {

namespace {

// Nobody tells when those have ended that a command has left behind.
constexpr int look_again_ms = 50;

int ms_until(Deadline deadline) {
    if (!deadline)
        return -1;
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(*deadline - Clock::now());
    return static_cast<int>(std::clamp<std::int64_t>(left.count(), 0, 1'000'000'000));
}

std::string seconds_text(Duration duration) {
    return std::to_string(std::chrono::ceil<std::chrono::seconds>(duration).count()) + " s";
}

EventCommand::End end_of(const process::ExitResult& end, bool timed_out, Duration timeout) {
    if (timed_out)
        return {.why = "did not end within " + seconds_text(timeout) + ", and was ended"};
    const std::string why = process::describe_failure(end);
    return {.ok = why.empty(), .why = why};
}

}  // namespace

EventCommand::End EventCommand::run(const process::Command& command, Duration timeout) {
    Result<process::Child> child = process::Child::start(command);
    if (!child)
        return {.started = false, .why = "cannot be started: " + child.error().text};
    const auto ends = [&](int signal) {
        child->signal(signal);
        // A stopped process takes no SIGTERM.
        if (signal != SIGKILL)
            child->signal(SIGCONT);
    };
    Clock::time_point deadline = Clock::now() + std::chrono::ceil<Clock::duration>(timeout);
    bool ending = false;
    bool timed_out = false;
    std::optional<process::ExitResult> end;
    for (;;) {
        std::vector<pollfd> fds{{signals_.descriptor(), POLLIN, 0}};
        for (const int descriptor : child->descriptors())
            fds.push_back({descriptor, POLLIN, 0});
        const int left_ms = ms_until(deadline);
        poll(fds.data(), fds.size(), end ? std::min(left_ms, look_again_ms) : left_ms);
        const bool is_asked = signals_.take() != 0;
        asked_ = asked_ || is_asked;
        if (!end)
            end = child->process_events();
        // All of the group have the same time to end.
        if (end && (!ending || !child->has_orphans()))
            return end_of(*end, timed_out, timeout);
        const bool is_late = Clock::now() >= deadline;
        if (!is_asked && !is_late)
            continue;
        timed_out = timed_out || (is_late && !ending);
        const bool was_asked = std::exchange(ending, true);
        ends(was_asked ? SIGKILL : SIGTERM);
        if (end && was_asked)
            return end_of(*end, timed_out, timeout);
        deadline = Clock::now() + grace;
    }
}

void EventCommand::wait(int descriptor, Deadline deadline) {
    if (asked_)
        return;
    pollfd fds[] = {{signals_.descriptor(), POLLIN, 0}, {descriptor, POLLIN, 0}};
    poll(fds, 2, ms_until(deadline));  // one that is negative is left out
    asked_ = signals_.take() != 0;
}

std::vector<std::string> own_environment() {
    std::vector<std::string> all;
    for (char** each = environ; *each != nullptr; ++each) {
        if (!hooks::is_reserved(*each))
            all.emplace_back(*each);
    }
    return all;
}

}  // namespace muster::cli
