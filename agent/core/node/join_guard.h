// JoinGuard keeps automatic joins from merging two clusters (docs/internals/addresses.md, "Who
// joins whom"). An invited host declines no peer, because its key is unique to its cluster. A
// shared key or a label may have been copied to another cluster.
//
// 1. A node declines a seed if both have other live members, and it has never known any of the
//    seed's. A seed that it has never reached is trusted, so that groups which start apart merge,
//    unless it has replaced all earlier seeds. A key or a label also lets it join rebuilt seeds.
// 2. A node that has joined through its seeds refuses strangers that take it for their member: it
//    has moved. It also ignores their probes, because its acks would keep it alive there.
//
// Pure.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "agent/core/cluster/cluster.h"
#include "agent/core/node/node.h"
#include "agent/core/node/remote_members.h"

namespace muster {

// Returns true if the join failed because either side took the other for another cluster.
inline bool is_another_cluster(const RequestDone::Failure& failure) {
    return failure.code == ErrorCode::SeedDeclined || failure.code == ErrorCode::JoinRefused;
}

class JoinGuard {
public:
    JoinGuard(const NodeConfig& config, const cluster::Cluster& cluster);

    // Returns true if the seeds have been replaced, and none of the new ones has been reached yet.
    bool has_new_seeds() const { return has_new_seeds_; }
    bool has_reached(const Endpoint& seed) const;
    // Records that a member of this cluster is at the seed's address. Returns true if save()
    // changes.
    bool note_reached(const Endpoint& seed);
    // Records a member that the cluster layer no longer lists, so that it stays known.
    void note_reaped(BytesView name, const Endpoint& address);
    bool has_reaped() const { return !reaped_.empty(); }
    // Records that the node has joined a cluster that did not know it.
    void note_move() { reaped_.clear(); }

    // Returns true if the seed's members must be read before it is joined.
    bool must_check(const Endpoint& seed) const;
    enum class Verdict : std::uint8_t {
        Join,
        Reconnect,  // only the seed knows whether it has moved, and it refuses a reconnect if so
        Decline,
    };
    Verdict check_seed(const RemoteMembers& members, bool is_alone,
                       std::span<const Endpoint> seeds) const;
    // Returns false if an incoming push/pull must not be merged.
    bool admits(TimePoint now, const swim::PushPullMessage& request,
                std::span<const Endpoint> seeds);

    // These return true for a member of a refused request that has not since become a member here.
    bool is_former_member(TimePoint now, const Endpoint& address) const;
    bool is_former_member(TimePoint now, BytesView name) const;

    Bytes save() const;

private:
    bool is_invited() const { return config_.identity && config_.has_credentials; }
    bool knows(BytesView name) const;
    bool has_known(BytesView name, const Endpoint& address) const;
    bool has_member_at(const Endpoint& address) const;

    const NodeConfig& config_;
    const cluster::Cluster& cluster_;
    // The old seeds stay on record until a new one is reached, so that a restart changes nothing.
    std::vector<Bytes> old_sources_;
    std::vector<Bytes> reached_;  // the addresses of seeds, oldest first
    std::vector<Bytes> reaped_;   // "NAME ADDRESS", oldest first
    std::vector<std::pair<Bytes, Endpoint>> former_members_;
    TimePoint former_until_ = TimePoint::min();
    bool has_new_seeds_ = false;
};

}  // namespace muster
