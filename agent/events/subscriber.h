// The interface through which the API's streams and watches receive the agent's events.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "agent/cluster/events.h"
#include "agent/cluster/messaging.h"
#include "agent/election/event.h"
#include "agent/events/reachability.h"
#include "swim/base/bytes.h"
#include "swim/base/notice.h"

namespace muster::events {

struct RingChange {
    Bytes ring;
    std::uint64_t before = 0;     // the old fingerprint
    std::uint64_t after = 0;      // the new fingerprint
    std::size_t members = 0;      // the new number of members
    std::optional<double> moved;  // the fraction of keys whose owner changed
};

// Arguments are valid only during the call. All calls run on the event loop's thread.
class Subscriber {
public:
    virtual ~Subscriber() = default;

    virtual void on_member_event(const MemberEvent& event) = 0;
    virtual void on_user_event(const cluster::IncomingEvent& event) = 0;
    // The subscriber may respond to the query until its deadline.
    virtual void on_query(const cluster::IncomingQuery& query) = 0;
    virtual void on_leadership(const election::Event& event) = 0;
    // Computing a RingChange is expensive, so it is done only if a subscriber wants it.
    virtual bool wants_ring_changes() const { return false; }
    virtual void on_ring_change(const RingChange& /*change*/) {}
    // The number of reachable members fell below half of the known ones, or recovered.
    virtual void on_reachability(const Reachability& /*reachability*/) {}
    // The journal has been written up to the change with this sequence number.
    virtual void on_written(std::uint64_t /*newest*/) {}
    // The view's index has risen. Any events that caused this have already been delivered.
    virtual void on_view(std::uint64_t index) = 0;
    virtual void on_log(LogLevel level, std::int64_t wall_ns, std::string_view text) = 0;
};

class EventSource {
public:
    virtual ~EventSource() = default;

    // REQUIRES: the subscriber outlives its subscription.
    virtual void subscribe(Subscriber& subscriber) = 0;
    virtual void unsubscribe(Subscriber& subscriber) = 0;
};

}  // namespace muster::events
