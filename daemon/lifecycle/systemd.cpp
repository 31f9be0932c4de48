#include "daemon/lifecycle/systemd.h"

#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <system_error>
#include <utility>

namespace muster {

namespace {

// Reads the clock that systemd uses. Like the watchdog, it does not advance during a suspend.
Duration monotonic() {
    timespec now{};
    clock_gettime(CLOCK_MONOTONIC, &now);
    return std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec);
}

}  // namespace

Service::Service(const ServiceSettings& settings, const Variable& variable, Log& log)
    : socket_(variable("NOTIFY_SOCKET")),
      reports_({settings.ready_timeout, watchdog_of(variable, getpid())}, TimePoint(monotonic())),
      log_(log) {
    if (!socket_.is_open())
        return;
    timer_ = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
    if (timer_ < 0)
        throw std::system_error(errno, std::generic_category(), "cannot make a timer");
    socket_.send(reports_.starting());
}

Service::~Service() {
    if (timer_ >= 0)
        close(timer_);
}

void Service::wake_in(Duration time) const {
    const auto ns = std::max(time, Duration(1)).count();
    constexpr std::int64_t second = 1'000'000'000;
    const itimerspec when{.it_interval = {}, .it_value = {ns / second, ns % second}};
    timerfd_settime(timer_, 0, &when, nullptr);
}

void Service::begin(Agent& agent) {
    if (timer_ < 0)
        return;
    agent.watch(timer_, [this, &agent] {
        std::uint64_t expired = 0;
        while (read(timer_, &expired, sizeof expired) == static_cast<ssize_t>(sizeof expired)) {
        }
        turn(agent);
    });
    wake_in(Duration::zero());
}

void Service::turn(const Agent& agent) {
    const Pulse pulse = agent.pulse();
    if (pulse.ending)
        stopping(agent.longest_leave());
    if (!socket_.send(reports_.next(TimePoint(monotonic()), pulse)))
        reports_.not_taken();
    if (reports_.ready_alone() && !std::exchange(said_alone_, true)) {
        log_.warn(
            "ready without having met another member: none of the seeds has answered yet (they are "
            "asked again; see service.ready_timeout)");
    }
    wake_in(reports_.pace());
}

void Service::reloading() {
    if (timer_ < 0)
        return;
    const auto now = std::chrono::duration_cast<std::chrono::microseconds>(monotonic());
    socket_.send(reports_.reloading(static_cast<std::uint64_t>(now.count())));
    wake_in(Duration::zero());
}

void Service::stopping(Duration at_most) {
    socket_.send(reports_.stopping(at_most));
}

}  // namespace muster
