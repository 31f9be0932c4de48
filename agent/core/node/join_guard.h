// JoinGuard keeps automatic joins from merging two clusters (docs/addresses.md, "Joins that the
// agent declines"). It has three rules:
//
// 1. After a leave, the node looks for its former members only if it has kept one of its seeds.
// 2. A seed may bring in unknown members only the first time that it is reached, so that groups
//    which start in isolation can merge. Later, or after all seeds were replaced, the node first
//    reads the seed's members. It joins only if it knows one of them, or if the seed is alone.
// 3. A node whose seeds lead elsewhere refuses the push/pull of a cluster that remembers it. It
// then
//    ignores that cluster's probes, because its acks would keep it alive there.
//
// Pure.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "agent/core/cluster/cluster.h"
#include "swim/wire/message.h"

namespace muster {

// Part of the error of every declined join, on both sides.
inline constexpr char another_cluster_text[] = "belongs to another cluster";

class JoinGuard {
public:
    // `sources` are the seeds as they are configured. `saved` is empty or a result of save().
    JoinGuard(const Bytes& self, const cluster::Cluster& cluster, std::vector<Bytes> sources,
              BytesView saved);

    // Returns true if none of the previous run's seeds is still configured.
    bool has_new_seeds() const { return has_new_seeds_; }
    // Records that the node has left its cluster and does not look for it, because of new seeds.
    void note_move() { has_moved_ = true; }
    // Records that a member of this cluster is at the seed's address. Returns true if save()
    // changes.
    bool note_reached(const Endpoint& seed);

    // Returns true if the seed's members must be read before it is joined.
    bool must_check(const Endpoint& seed) const;
    // Returns an error if a seed with these members must not be joined.
    Result<void> check_seed(const swim::PushPullMessage& members) const;
    // Returns an error if an incoming push/pull must not be merged.
    Result<void> check_request(const swim::PushPullMessage& request,
                               std::span<const Endpoint> seeds) const;

    // Records that a request has been refused.
    void note_refused(TimePoint now, const swim::PushPullMessage& request);
    // These return true for a member of that request that has not since become a member here.
    bool is_former_member(TimePoint now, const Endpoint& address) const;
    bool is_former_member(TimePoint now, BytesView name) const;

    Bytes save() const;

private:
    bool knows(BytesView name) const;
    bool is_same_member(const swim::NodeState& node) const;

    const Bytes& self_;
    const cluster::Cluster& cluster_;
    const std::vector<Bytes> sources_;
    // The old seeds stay on record until a new one is reached, so that a restart changes nothing.
    std::vector<Bytes> old_sources_;
    std::vector<Endpoint> reached_;  // oldest first
    std::vector<std::pair<Bytes, Endpoint>> former_members_;
    TimePoint former_until_ = TimePoint::min();
    bool has_new_seeds_ = false;
    bool has_moved_ = false;
    bool has_reached_seed_ = false;  // in this run
};

}  // namespace muster
