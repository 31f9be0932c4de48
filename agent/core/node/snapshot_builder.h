// Builds one write of the snapshot from the parts of a node. Pure.
#pragma once

#include <set>
#include <vector>

#include "agent/core/cluster/cluster.h"
#include "agent/core/cluster/coordinates/coordinates.h"
#include "agent/core/node/local_metadata.h"
#include "agent/core/node/missing_members.h"

namespace muster {

struct SnapshotSources {
    const swim::Member& self;
    const cluster::Cluster& cluster;
    const cluster::Coordinates& coordinates;
    const LocalMetadata& metadata;
    const MissingMembers& missing;
    const std::vector<cluster::SavedMember>& left_behind;  // see JoinCoordinator::left_behind()
    bool has_left;
};

// Returns the node's own state with the `changed` members, or with all members if `full`.
SnapshotDelta build_snapshot(const SnapshotSources& node,
                             const std::set<Bytes, std::less<>>& changed, bool full);

}  // namespace muster
