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

SystemdService::SystemdService(const ServiceConfig& config, const VariableLookup& variable,
                               Log& log)
    : socket_(variable("NOTIFY_SOCKET")),
      reporter_({config.ready_timeout, watchdog_timeout(variable, getpid())},
                TimePoint(monotonic())),
      log_(log) {
    if (!socket_.is_open())
        return;
    timer_ = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
    if (timer_ < 0)
        throw std::system_error(errno, std::generic_category(), "cannot create a timer");
    socket_.send(reporter_.starting());
}

SystemdService::~SystemdService() {
    if (timer_ >= 0)
        close(timer_);
}

void SystemdService::wake_in(Duration time) const {
    const auto ns = std::max(time, Duration(1)).count();
    constexpr std::int64_t second = 1'000'000'000;
    const itimerspec when{.it_interval = {}, .it_value = {ns / second, ns % second}};
    timerfd_settime(timer_, 0, &when, nullptr);
}

void SystemdService::start(Agent& agent) {
    if (timer_ < 0)
        return;
    reporter_.on_agent_started(TimePoint(monotonic()));
    agent.watch(timer_, [this, &agent] {
        std::uint64_t expired = 0;
        while (read(timer_, &expired, sizeof expired) == static_cast<ssize_t>(sizeof expired)) {
        }
        tick(agent);
    });
    wake_in(Duration::zero());
}

void SystemdService::tick(const Agent& agent) {
    const AgentStatus agent_status = agent.status();
    if (agent_status.shutting_down)
        stopping(agent.longest_leave());
    if (!socket_.send(reporter_.next(TimePoint(monotonic()), agent_status)))
        reporter_.on_send_failed();
    if (reporter_.ready_alone() && !std::exchange(warned_alone_, true)) {
        log_.warn(
            "agent reported ready without joining a cluster: no other member was reached within "
            "service.ready_timeout (still retrying)");
    }
    wake_in(reporter_.poll_interval());
}

void SystemdService::reloading() {
    if (timer_ < 0)
        return;
    const auto now = std::chrono::duration_cast<std::chrono::microseconds>(monotonic());
    socket_.send(reporter_.reloading(static_cast<std::uint64_t>(now.count())));
    wake_in(Duration::zero());
}

void SystemdService::stopping(Duration timeout) {
    socket_.send(reporter_.stopping(timeout));
}

}  // namespace muster
