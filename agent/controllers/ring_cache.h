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
#include <thread>
#include <vector>

#include "agent/api/backend/ring.h"
#include "agent/ring/ring.h"
#include "swim/base/time.h"

namespace muster {

class RingDesk {
public:
    // `post` schedules a function on the event loop's thread. It must be callable from any thread
    // for the lifetime of this object.
    using Post = std::function<void(std::function<void()>)>;
    explicit RingDesk(Post post);
    // Waits for the running job. Its `done` callback is not called.
    ~RingDesk();
    RingDesk(const RingDesk&) = delete;
    RingDesk& operator=(const RingDesk&) = delete;

    // Runs the job immediately if it is quick and its ring is cached. Otherwise queues it.
    void take(api::RingJob job, TimePoint now);
    // Call when a ring's members change. Frees the cached ring if it has been unused for longer
    // than `idle_timeout`.
    void adopted(const Bytes& ring, TimePoint now);
    // Returns the size of the cached rings in bytes.
    std::size_t memory() const;

    // How long an unused ring stays cached, at minimum.
    static constexpr Duration kept_for = std::chrono::minutes(10);

private:
    struct Kept {
        ring::SharedRing ring;  // the most recently built ring
        TimePoint asked;
    };
    struct Running;

    void start_next();
    void finished();

    const Post post_;
    std::map<Bytes, Kept, std::less<>> kept_;
    std::deque<api::RingJob> waiting_;
    std::unique_ptr<Running> running_;
    std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace muster
