// FileWorker reads files and looks up users for the event loop, which must wait for neither.
//
// Tasks run one at a time, on a thread that starts with the first request. Requests for the same
// task share a run that has not begun, so a disk that hangs cannot make the queue grow.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <deque>
#include <functional>
#include <memory>

#include "agent/platform/os/worker_thread.h"
#include "agent/runtime/event_loop.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster {

class FileWorker {
public:
    // Runs on the event loop, and applies what a job has found.
    using Apply = std::function<void()>;
    // Runs on the thread. It must own all that it uses there, because it can outlive the agent.
    using Job = std::function<Apply()>;
    using Done = std::function<void(const Result<void>&)>;

    struct Task {
        std::function<Job()> make_job;  // called on the event loop, when a run begins
        Duration timeout{};             // for a request, including its time in the queue
    };

    explicit FileWorker(EventLoop& loop) : loop_(loop) {}

    // Calls `done`, if set, once a run that begins after this call has been applied. At the task's
    // timeout, `done` gets an error instead, but the run is still applied if it ever ends.
    // REQUIRES: `task` stays valid while the event loop runs.
    void request(const Task& task, Done done = {});
    // Drops all requests, and waits up to a second for the running job.
    void stop();

    void tick(TimePoint now);
    TimePoint next_deadline() const;

private:
    struct Request {
        TimePoint deadline;
        Done done;
    };
    struct Run {
        const Task* task = nullptr;
        std::deque<Request> requests = {};  // oldest first
    };

    void begin_run();
    void end_run(const Result<void>& result);

    EventLoop& loop_;
    std::deque<Run> runs_;
    std::shared_ptr<Apply> found_;  // set while the first run is on the thread, which writes it
    bool is_stopped_ = false;
    std::unique_ptr<os::WorkerThread> thread_;  // last, because it calls into this object
};

}  // namespace muster
