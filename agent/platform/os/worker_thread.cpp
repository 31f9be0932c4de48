#include "agent/platform/os/worker_thread.h"

#include <condition_variable>
#include <deque>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include "agent/platform/os/clock.h"

namespace muster::os {

namespace {

constexpr Duration worker_exit_timeout = std::chrono::seconds(1);

}  // namespace

// The thread co-owns this state, because a hung write can make it outlive the WorkerThread.
struct WorkerThread::Shared {
    struct Item {
        std::uint64_t ticket = 0;
        Job job;
    };

    Shared(std::size_t a_max_jobs, Done a_done) : max_jobs(a_max_jobs), done(std::move(a_done)) {}

    bool idle() const { return jobs.empty() && !busy; }

    void run() {
        std::unique_lock lock(mutex);
        while (true) {
            wake.wait(lock, [this] { return stopping || !jobs.empty(); });
            if (stopping)
                break;
            Item item = std::move(jobs.front());
            jobs.pop_front();
            busy = true;
            lock.unlock();
            const Result<void> result = item.job();
            item.job = nullptr;
            lock.lock();
            busy = false;
            overdue_since.reset();
            if (!stopping)
                done(item.ticket, result);
            if (idle())
                drained.notify_all();
        }
        // Release what the callback holds first, so that nothing outlives the owner's destructor.
        done = nullptr;
        exited = true;
        drained.notify_all();
    }

    const std::size_t max_jobs;
    Done done;
    std::mutex mutex;
    std::condition_variable wake;     // a job was queued, or `stopping` was set
    std::condition_variable drained;  // all jobs have finished, or the thread has exited
    std::deque<Item> jobs;
    // When the running job outlasted a flush. The wait at the exit counts from then, so that
    // the waits of all workers on a hung disk overlap.
    std::optional<TimePoint> overdue_since;
    bool busy = false;
    bool stopping = false;
    bool exited = false;
};

WorkerThread::WorkerThread(std::size_t max_jobs, Done done)
    : shared_(std::make_shared<Shared>(max_jobs, std::move(done))) {
    std::thread([shared = shared_] { shared->run(); }).detach();
}

WorkerThread::~WorkerThread() {
    std::unique_lock lock(shared_->mutex);
    shared_->stopping = true;
    shared_->jobs.clear();
    shared_->wake.notify_one();
    const Duration waited =
        shared_->overdue_since ? Clock().now() - *shared_->overdue_since : Duration::zero();
    shared_->drained.wait_for(lock, worker_exit_timeout - waited,
                              [this] { return shared_->exited; });
}

bool WorkerThread::submit(std::uint64_t ticket, Job job) {
    {
        const std::lock_guard lock(shared_->mutex);
        if (shared_->jobs.size() + (shared_->busy ? 1 : 0) >= shared_->max_jobs)
            return false;
        shared_->jobs.push_back({ticket, std::move(job)});
    }
    // Notify outside the lock, so that the thread does not wake only to block on the mutex.
    shared_->wake.notify_one();
    return true;
}

bool WorkerThread::flush(Duration timeout) {
    std::unique_lock lock(shared_->mutex);
    if (shared_->drained.wait_for(lock, timeout, [this] { return shared_->idle(); }))
        return true;
    shared_->overdue_since = Clock().now();
    return false;
}

}  // namespace muster::os
