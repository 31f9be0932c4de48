// What the local API needs to query the rings and to drain this agent.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "agent/core/ring/change.h"
#include "swim/base/bytes.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::ring {
class Ring;
class Rings;
using SharedRing = std::shared_ptr<const Ring>;
}  // namespace muster::ring

namespace muster::api {

// A computation on rings. Building a ring can be slow, so jobs run off the event loop's thread.
struct RingJob {
    Bytes ring = {};  // the ring's name
    // A ring is built for each of these member sets, each starting from the previous one.
    std::vector<ring::SharedMembers> sets = {};
    std::size_t cached_index = 0;  // the index of the built ring to cache for the next job
    bool is_quick = false;  // `work` takes only microseconds, so it may run on the event loop
    // The job is dropped if this client has gone before it starts. nullopt: the job always runs.
    std::optional<std::weak_ptr<const void>> client = {};
    // Must not touch the event loop's state.
    std::function<void(const std::vector<ring::SharedRing>& rings)> work = {};
    // Called on the event loop after `work`. If there is an error, `work` did not run.
    std::function<void(const Result<void>&)> done = {};
};

struct DrainState {
    bool active = false;
    std::optional<TimePoint> until = {};  // set while active; `never` for an indefinite drain
};

class RingBackend {
public:
    virtual ~RingBackend() = default;

    // Returns the rings in use. They are valid until the node's next input.
    virtual const ring::Rings& rings() const = 0;
    virtual void submit(RingJob job) = 0;

    virtual DrainState drain_state() const = 0;
    // Starts a drain, for `time` or indefinitely, or ends it. Completes once the change has been
    // broadcast and stored. An error may mean that the change is in effect but was not stored.
    virtual void drain(bool on, std::optional<Duration> time,
                       std::function<void(const Result<void>&)> done) = 0;
};

}  // namespace muster::api
