// The interface through which the API's streams and watches receive the agent's events.
#pragma once

#include <cstdint>
#include <string_view>

#include "agent/features/events/event.h"
#include "swim/base/notice.h"

namespace muster::events {

// Arguments are valid only during the call. All calls run on the event loop's thread.
class Subscriber {
public:
    virtual ~Subscriber() = default;

    virtual void on_event(const Event& /*event*/) {}
    // Computing a RingChange is expensive, so it is done only if a subscriber wants it.
    virtual bool wants_ring_changes() const { return false; }
    // Returns true if the subscriber may respond to a query with this name.
    virtual bool may_answer(BytesView /*query*/) const { return false; }
    // Returns true if the journal must write `change` at once for this subscriber.
    virtual bool awaits(const history::Change& /*change*/) const { return false; }
    // The journal has been written up to the change with this sequence number.
    virtual void on_written(std::uint64_t /*newest*/) {}
    // The view's index has risen. Any events that caused this have already been delivered.
    virtual void on_view(std::uint64_t /*index*/) {}
    virtual void on_log(LogLevel /*level*/, std::int64_t /*wall_ns*/, std::string_view /*text*/) {}
};

class EventSource {
public:
    virtual ~EventSource() = default;

    // REQUIRES: the subscriber outlives its subscription.
    virtual void subscribe(Subscriber& subscriber) = 0;
    virtual void unsubscribe(Subscriber& subscriber) = 0;
};

}  // namespace muster::events
