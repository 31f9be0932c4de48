// InternalResponder answers the queries that agents send to each other and that clients never see.
// The ring status query returns the rings that this agent uses. The trace query returns the member
// from which this agent received it.
//
// Each response is delayed by a random time, so that the responses of a thousand agents do not
// arrive at once (docs/internals/rings.md, "Ring status protocol"). Pure.
#pragma once

#include <cstddef>
#include <vector>

#include "agent/core/cluster/cluster.h"
#include "agent/core/cluster/messaging.h"
#include "agent/core/ring/rings.h"
#include "swim/base/random.h"
#include "swim/base/time.h"
#include "swim/swim.h"

namespace muster {

// The queries that are waiting out their random delay.
class PendingResponses {
public:
    explicit PendingResponses(Random random) : random_(random) {}

    // Schedules a response. `members` is the number of members that are expected to respond. Drops
    // the query if it is about to expire or if max_pending are waiting, which bounds a flood.
    void add(TimePoint now, const cluster::IncomingQuery& query, std::size_t members);

    struct Entry {
        TimePoint at;  // when to respond
        TimePoint received;
        cluster::IncomingQuery query;
    };
    // Removes and returns the entries that are due, earliest first.
    std::vector<Entry> take_due(TimePoint now);
    TimePoint next_deadline() const;

    static constexpr std::size_t max_pending = 64;

private:
    Random random_;
    std::vector<Entry> waiting_;
};

class InternalResponder {
public:
    InternalResponder(std::size_t response_size_limit, const swim::Swim& swim,
                      cluster::Cluster& cluster, Random random);

    // Removes the internal queries from `queries` and schedules their responses.
    void intercept(TimePoint now, std::vector<cluster::IncomingQuery>& queries);
    // Sends the responses that are due.
    void tick(TimePoint now, const ring::Rings& rings, cluster::Output& cluster_out);
    TimePoint next_deadline() const { return pending_.next_deadline(); }

private:
    Bytes ring_response(TimePoint now, const ring::Rings& rings, BytesView request) const;
    Bytes trace_response(TimePoint now, const PendingResponses::Entry& due) const;

    const std::size_t response_size_limit_;
    const swim::Swim& swim_;
    cluster::Cluster& cluster_;
    PendingResponses pending_;
};

}  // namespace muster
