// MdnsSearch decides when to send an mDNS query and when to report the peers that were found.
//
// Queries back off but never stop, because two groups that formed apart have no other way to meet.
// The longest interval grows with the cluster, so that its total rate of queries is constant.
// Pure. `alive` counts the live members, and must be at least 1.
#pragma once

#include <algorithm>
#include <optional>
#include <set>
#include <vector>

#include "swim/base/endpoint.h"
#include "swim/base/random.h"
#include "swim/base/time.h"

namespace muster::dns {

class MdnsSearch {
public:
    static constexpr std::size_t max_peers = 1024;  // in one report

    explicit MdnsSearch(Random random) : random_(random) {}

    // Starts again with short intervals. Call first, and again when an interface has come up.
    void restart(TimePoint now);
    // Moves the next query forward, to no less than a second after the last one.
    void hurry(TimePoint now);
    // Returns true if a query is due, and schedules the next one.
    bool take_query(TimePoint now, std::size_t alive);

    void add_peer(TimePoint now, const Endpoint& peer, std::size_t alive);
    // If a report is due, returns the peers that were found since the last one, in random order. An
    // empty list means that a query got no response.
    std::optional<std::vector<Endpoint>> take_report(TimePoint now);

    TimePoint next_deadline() const { return std::min(query_at_, report_at_); }

private:
    Random random_;
    Duration interval_{};
    TimePoint query_at_ = never;
    TimePoint report_at_ = never;
    TimePoint eager_until_;
    TimePoint earliest_query_;
    TimePoint earliest_report_;
    std::set<Endpoint> found_;
};

}  // namespace muster::dns
