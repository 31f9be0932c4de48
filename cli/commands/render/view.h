// ClusterView is the state of the cluster that one rendering of a template shows. Pure.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "agent/api/protocol/members.h"
#include "agent/api/protocol/services.h"

namespace muster::cli {

struct ClusterView {
    api::MemberInfo self = {};
    std::optional<api::MemberInfo> leader = {};
    std::vector<api::MemberInfo> members = {};      // sorted by name
    std::vector<api::InstanceInfo> instances = {};  // sorted by service, member and ID
    std::set<Bytes> hosts = {};  // the members whose instances the filter selects
    // Published::add_to() sets the remaining fields.
    std::map<Bytes, format::TextMap> data = {};  // by member
    // Each names a live member whose data has not reached the agent, or is empty.
    Bytes lacks_data_of = {};
    Bytes lacks_instances_of = {};
    bool lacks_any_data = false;  // also counts failed members, whose data a peer may have
};

// Self and the leader are never filtered out.
struct ViewFilter {
    // Without a status, it omits the members that have left. The status does not apply to
    // instances, because one on a held-out member may be the last that works.
    api::FilterRequest members = {};
    bool exclude_drained = false;
    bool healthy = false;  // only healthy instances
};

// The instances are derived from the members' tags, as the agent derives them, so the two lists
// always agree. Returns an error if a regex is invalid.
Result<ClusterView> make_cluster_view(const std::vector<api::MemberInfo>& members,
                                      const std::optional<Bytes>& leader, const ViewFilter& filter);

}  // namespace muster::cli
