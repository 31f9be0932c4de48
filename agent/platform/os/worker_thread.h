// WorkerThread runs disk writes in order on a background thread, so that the caller never waits for
// the disk. state.db has one. Writes that must not queue behind it, such as an election vote, use a
// separate one.
//
// The queue is bounded. A job that hangs blocks neither submit() nor process exit. Results are
// reported asynchronously, with the job's ticket.
//
// Thread safety: submit() and flush() may be called from any thread but the worker's own.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::os {

class WorkerThread {
public:
    using Job = std::function<Result<void>()>;
    // Called on the worker thread once for each finished job, in order. It must return quickly and
    // must not call the WorkerThread. It is not called once destruction has begun.
    using Done = std::function<void(std::uint64_t ticket, const Result<void>& result)>;

    // Holds at most `max_jobs` jobs, including the running one.
    WorkerThread(std::size_t max_jobs, Done done);
    // Drops the queued jobs and waits up to one second for the running job.
    ~WorkerThread();
    WorkerThread(const WorkerThread&) = delete;
    WorkerThread& operator=(const WorkerThread&) = delete;

    // Queues `job`. Returns false and does nothing if the queue is full.
    [[nodiscard]] bool submit(std::uint64_t ticket, Job job);
    // Waits up to `timeout` for all jobs to finish. Returns true if they did.
    bool flush(Duration timeout);

private:
    struct Shared;
    std::shared_ptr<Shared> shared_;
};

}  // namespace muster::os
