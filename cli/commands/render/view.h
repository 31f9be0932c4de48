// ClusterView is the state of the cluster that one rendering of a template shows. Pure.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "agent/frontends/api/protocol/members.h"
#include "agent/frontends/api/protocol/services.h"

namespace muster::cli {

struct ClusterView {
    api::MemberInfo self = {};
    std::optional<api::MemberInfo> leader = {};
    std::vector<api::MemberInfo> members = {};      // sorted by name
    std::vector<api::InstanceInfo> instances = {};  // sorted by service, member and ID
    // Names a live member whose instances have not all reached the agent, or is empty.
    Bytes lacks_instances_of = {};
    bool is_loading = false;  // see ServicesReply
    // Published::add_to() sets the remaining fields.
    std::map<Bytes, format::TextMap> data = {};  // by member
    Bytes lacks_data_of = {};                    // like `lacks_instances_of`
    bool lacks_any_data = false;    // also counts failed members, whose data a peer may have
    format::TextMap settings = {};  // only if the template uses them
};

// Self and the leader are never filtered out.
struct ViewFilter {
    // Without a status, it keeps the members that have failed or left, which may be rebooting. The
    // status does not apply to instances, because one on a held-out member may be the last that
    // works.
    api::FilterRequest members = {};
    bool exclude_drained = false;
    bool healthy = false;  // only healthy instances
    bool exclude_self = false;
};

// Shows the members in `services.doubted` as alive, so that a fault of this agent removes none.
std::vector<api::MemberInfo> with_doubted_alive(std::vector<api::MemberInfo> members,
                                                const api::ServicesReply& services);

// Returns an error if a regex is invalid.
Result<ClusterView> make_cluster_view(const std::vector<api::MemberInfo>& members,
                                      const api::ServicesReply& services,
                                      const std::optional<Bytes>& leader, const ViewFilter& filter);

}  // namespace muster::cli
