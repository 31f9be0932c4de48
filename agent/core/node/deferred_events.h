// DeferredEvents holds the user events that clients send before a starting node has met a peer.
//
// Until its first push/pull, the node's event clock may be behind the cluster's, or even behind the
// previous run's. Peers would drop an event with such a time as too old or as a duplicate. The wait
// is bounded, so that a node that is cut off still sends events. Pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <vector>

#include "agent/core/cluster/cluster.h"
#include "swim/base/request.h"

namespace muster {

class DeferredEvents {
public:
    static constexpr Duration max_wait = std::chrono::seconds(2);  // from the node's start
    static constexpr std::size_t max_events = 256;

    // `size_limit` is cluster::Config::user_event_size_limit.
    DeferredEvents(cluster::Cluster& cluster, std::size_t size_limit)
        : cluster_(cluster), size_limit_(size_limit) {}

    // Starts deferring events. Call at startup if the node has peers to contact.
    void start(TimePoint now) { deadline_ = now + max_wait; }
    // Like Cluster::user_event(), but the request may complete in a later call to release().
    Result<void> send(TimePoint now, RequestId request, BytesView name, BytesView payload,
                      bool coalesce, cluster::Output& out);
    // Sends the deferred events and stops deferring, if `ready` is true or the wait is over.
    void release(TimePoint now, bool ready, cluster::Output& out);
    TimePoint next_deadline() const { return events_.empty() ? never : deadline_.value_or(never); }

private:
    struct Deferred {
        RequestId request = 0;
        Bytes name;
        Bytes payload;
        bool coalesce = false;
    };

    cluster::Cluster& cluster_;
    std::size_t size_limit_;
    std::optional<TimePoint> deadline_;  // nullopt if events are not deferred
    std::vector<Deferred> events_;
};

}  // namespace muster
