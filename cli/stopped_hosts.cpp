#include "cli/stopped_hosts.h"

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/frontends/api/protocol/hosts.h"

namespace muster::cli {

// An invited host belongs to the cluster even after the members have forgotten it.
std::set<Bytes> stopped_hosts(const Context& context, const api::MembersReply& list) {
    std::set<Bytes> names;
    for (const api::MemberInfo& member : list.members) {
        if ((member.status == api::MemberStatus::Left ||
             member.status == api::MemberStatus::Leaving) &&
            cluster::has_muster_tag(member.tags)) {
            names.insert(member.name);
        }
    }
    if (const auto invited = context.request(commands::hosts, {})) {
        for (const api::HostInfo& host : invited->hosts)
            if (host.is_listed() && host.status.empty())
                names.insert(host.name);
    }
    return names;
}

}  // namespace muster::cli
