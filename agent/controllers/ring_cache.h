// Builds and caches the rings that serve lookups. A ring's points are built on first use and off
// the event loop, so that building a ring of 10,000 members never delays a probe.
//
// Jobs run one at a time, each on its own short-lived thread. A queued job is dropped if its client
// has disconnected. An agent that serves no lookups has no thread and stores no points.
//
// Thread safety: call all methods on the event loop's thread. Only a job's `work` may run on
// another thread.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>

#include "agent/core/ring/ring.h"
#include "agent/frontends/api/backend/ring.h"
#include "swim/base/time.h"

namespace muster {

class RingCache {
public:
    // `post` schedules a function on the event loop's thread. It must be callable from any thread
    // for the lifetime of this object.
    using Post = std::function<void(std::function<void()>)>;
    explicit RingCache(Post post);
    // Waits for the running job. Its `done` callback is not called.
    ~RingCache();
    RingCache(const RingCache&) = delete;
    RingCache& operator=(const RingCache&) = delete;

    // Runs the job immediately if it is quick and its ring is cached. Otherwise queues it.
    void submit(api::RingJob job, TimePoint now);
    // Call when a ring's members change. Frees the cached ring if it has been unused for longer
    // than `idle_timeout`.
    void on_ring_changed(const Bytes& ring, TimePoint now);
    // Returns the size of the cached rings in bytes.
    std::size_t memory() const;

    // How long an unused ring stays cached, at minimum.
    static constexpr Duration idle_timeout = std::chrono::minutes(10);

private:
    struct Entry {
        ring::SharedRing ring;  // the most recently built ring
        TimePoint last_used;
    };
    struct RunningJob;

    void start_next();
    void on_job_finished();

    const Post post_;
    std::map<Bytes, Entry, std::less<>> entries_;
    std::deque<api::RingJob> queue_;
    std::unique_ptr<RunningJob> running_;
    std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace muster
