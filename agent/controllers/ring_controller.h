// RingController serves the API's ring queries and drains, and publishes ring changes.
#pragma once

#include "agent/controllers/ring_cache.h"
#include "agent/features/events/event_bus.h"
#include "agent/frontends/api/backend/ring.h"
#include "agent/platform/log/log.h"
#include "agent/runtime/event_loop.h"
#include "agent/runtime/node_driver.h"
#include "agent/storage/store/snapshotter.h"

namespace muster {

class RingController final : public api::RingBackend {
public:
    RingController(EventLoop& loop, NodeDriver& driver, store::Snapshotter& snapshotter,
                   events::EventBus& bus, Log& log);

    // Call when the node has switched a ring to other members.
    void on_change(const ring::Change& change);

    const ring::Rings& rings() const override { return driver_.node().rings(); }
    void submit(api::RingJob job) override;
    api::DrainState drain_state() const override;
    void drain(bool on, std::optional<Duration> time,
               std::function<void(const Result<void>&)> done) override;

private:
    void publish(const ring::Change& change);

    EventLoop& loop_;
    NodeDriver& driver_;
    store::Snapshotter& snapshotter_;
    events::EventBus& bus_;
    Log& log_;
    RingCache cache_;
};

}  // namespace muster
