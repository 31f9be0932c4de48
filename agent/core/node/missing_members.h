// MissingMembers counts the failed members that may be running on the other side of a partition.
// The count decides whether this node is in a minority (docs/internals/hooks.md, "Majority").
//
// A failure is settled once more than half of the members have acked a probe after it. The cluster
// then counts as that much smaller, as in dynamic voting. The small side of a partition never gets
// those acks, however slowly it detects the failures. All settled failures together count as one
// member, so that two halves of the remaining members do not both have a majority.
//
// Hosts may be replaced faster than their failures settle. So each new member that joins while
// another is silent, and before its verdict, takes that member's place in the count. Pure.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <set>

#include "agent/core/cluster/cluster.h"
#include "swim/swim.h"

namespace muster {

class MissingMembers {
public:
    MissingMembers(const swim::Swim& swim, const cluster::Cluster& cluster, Duration probe_interval)
        : swim_(swim), cluster_(cluster), probe_interval_(probe_interval) {}

    // Restores the previous run's settled_before().
    void restore(TimePoint now, std::optional<TimePoint> settled_before);
    // Settles failures, and returns true if settled_before() has changed. It needs no deadline,
    // because the node ticks for each probe.
    bool tick(TimePoint now);

    // Call with the member events of each input.
    void observe(TimePoint now, const std::vector<MemberEvent>& events);

    // Returns the number of missing members, including those that are held out.
    std::size_t count() const { return count_failed() + cluster_.members().count_held(); }
    // Like count(), without the members that are held out.
    std::size_t count_failed() const;
    // Call when a member has changed.
    void invalidate();
    // Returns the time before which all failures are settled, or nullopt if none is.
    std::optional<TimePoint> settled_before() const { return settled_before_; }

private:
    void match_replacement(const Bytes& failed, TimePoint silent_since);
    std::size_t failures_since(std::optional<TimePoint> time) const;
    // Returns the latest time since which `peers` live peers have acked, if that many have.
    std::optional<TimePoint> acked_since(std::size_t peers) const;

    const swim::Swim& swim_;
    const cluster::Cluster& cluster_;
    const Duration probe_interval_;
    std::optional<TimePoint> settled_before_;
    std::map<Bytes, TimePoint> suspected_at_;
    std::deque<std::pair<TimePoint, Bytes>> arrivals_;  // new members that have replaced none yet
    std::set<Bytes> replaced_;                          // all are on the reconnect list
    mutable std::optional<std::size_t> settled_;  // cached, because it takes a scan of the list
    TimePoint next_check_ = TimePoint::min();
};

}  // namespace muster
