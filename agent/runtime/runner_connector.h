// RunnerConnector gives the hooks with `user` their first runner, and a new one after a loss.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <string>

#include "agent/features/hooks/runner/dispatcher.h"
#include "agent/runtime/file_worker.h"
#include "swim/base/time.h"

namespace muster {

class RunnerConnector {
public:
    // See hooks::set_up_users() for `socket`.
    RunnerConnector(EventLoop& loop, FileWorker& worker, hooks::Dispatcher& hooks,
                    std::string socket);

    // Blocks until the runner has answered, so that a ready agent can run its hooks. Call once,
    // after Dispatcher::open() and before the event loop runs.
    void start();
    void tick(TimePoint now);
    TimePoint next_deadline() const;

private:
    FileWorker::Job make_job();

    EventLoop& loop_;
    FileWorker& worker_;
    hooks::Dispatcher& hooks_;
    const std::string socket_;
    const FileWorker::Task task_;
    TimePoint next_attempt_{};
    Duration delay_{};
};

}  // namespace muster
