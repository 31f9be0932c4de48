#include "agent/runtime/runner_connector.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace muster {

namespace {

constexpr Duration min_reconnect_delay = std::chrono::seconds(1);
// It is longer than an attempt, so that a runner that hangs leaves the FileWorker to other tasks.
constexpr Duration max_reconnect_delay = std::chrono::seconds(16);

}  // namespace

RunnerConnector::RunnerConnector(EventLoop& loop, FileWorker& worker, hooks::Dispatcher& hooks,
                                 std::string socket)
    : loop_(loop), worker_(worker), hooks_(hooks), socket_(std::move(socket)), task_{[this] {
          return make_job();
      }} {}

void RunnerConnector::start() {
    hooks_.user_launcher().adopt(std::move(*hooks::set_up_users(hooks_.specs(), socket_)));
}

void RunnerConnector::tick(TimePoint now) {
    if (now < next_deadline())
        return;
    delay_ = std::clamp(2 * delay_, min_reconnect_delay, max_reconnect_delay);
    next_attempt_ = now + delay_;
    worker_.request(task_);
}

TimePoint RunnerConnector::next_deadline() const {
    return hooks_.user_launcher().lacks_runner() ? next_attempt_ : never;
}

// A reload uses the same worker, so it cannot change the hooks while this job runs.
FileWorker::Job RunnerConnector::make_job() {
    if (!hooks_.user_launcher().lacks_runner())  // an earlier job has found one
        return [] { return FileWorker::Apply([] {}); };
    return [this, specs = hooks_.specs(), socket = socket_]() -> FileWorker::Apply {
        return [this, setup = hooks::set_up_users(specs, socket)] {
            hooks_.user_launcher().adopt(std::move(*setup));
            if (!hooks_.user_launcher().lacks_runner())
                delay_ = {};
            next_attempt_ = loop_.now() + std::max(delay_, min_reconnect_delay);
        };
    };
}

}  // namespace muster
