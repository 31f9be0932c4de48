#include "agent/controllers/ring_controller.h"

#include <fmt/format.h>

#include <memory>
#include <utility>

#include "agent/controllers/completions.h"
#include "agent/core/ring/diff.h"
#include "agent/core/ring/rings.h"
#include "agent/platform/format/duration.h"
#include "agent/platform/format/escape.h"

namespace muster {

RingController::RingController(EventLoop& loop, NodeDriver& driver, store::Snapshotter& snapshotter,
                               events::EventBus& bus, Log& log)
    : loop_(loop),
      driver_(driver),
      snapshotter_(snapshotter),
      bus_(bus),
      log_(log),
      cache_(loop.poster()) {}

void RingController::on_change(const ring::Change& change) {
    cache_.on_ring_changed(change.ring, loop_.now());
    if (bus_.wants_ring_changes())
        publish(change);
}

// Computing the share of keys that moved needs the points of both rings, so it runs as a job.
void RingController::publish(const ring::Change& change) {
    const auto event = std::make_shared<events::RingChange>();
    event->ring = change.ring;
    event->before = change.before->fingerprint();
    event->after = change.after->fingerprint();
    event->members = change.after->members().size();
    api::RingJob job;
    job.ring = change.ring;
    job.sets = {change.before, change.after};
    job.cached_index = 1;
    job.work = [event](const std::vector<ring::SharedRing>& built) {
        event->moved = static_cast<double>(ring::moved_share(*built[0], *built[1])) /
                       static_cast<double>(ring::circle_size);
    };
    job.done = [this, event](const Result<void>& outcome) {
        if (!outcome) {
            return log_.warn(fmt::format("ring {}: cannot publish the ring-changed event: {}",
                                         event->ring, outcome.error().text));
        }
        log_.info(fmt::format("ring {}: {} of the keys moved", event->ring,
                              format::percent(*event->moved)));
        bus_.publish_event(*event);
    };
    submit(std::move(job));
}

void RingController::submit(api::RingJob job) {
    cache_.submit(std::move(job), loop_.now());
}

api::DrainState RingController::drain_state() const {
    return {.active = driver_.node().draining(), .until = driver_.node().drained_until()};
}

void RingController::drain(bool on, std::optional<Duration> time,
                           std::function<void(const Result<void>&)> done) {
    std::optional<TimePoint> until;
    if (on)
        until = time ? loop_.now() + *time : never;
    log_.info(on ? "this agent was drained" +
                       (time ? " for " + format::duration_to_string(*time) : std::string()) +
                       ": it gives up its ring keys and avoids leadership"
                 : "this agent is no longer drained");
    driver_.submit(reply_when_stored(loop_, snapshotter_, std::move(done)), &Node::drain, until);
}

}  // namespace muster
