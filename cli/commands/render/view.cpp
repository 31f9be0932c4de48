#include "cli/commands/render/view.h"

#include <deque>

#include "agent/api/protocol/member_filter.h"
#include "agent/cluster/tags/muster_tag.h"
#include "agent/services/catalog.h"

namespace muster::cli {

namespace {

cluster::Status member_status_of(const api::MemberInfo& member) {
    using cluster::Status;
    for (const Status status : {Status::Alive, Status::Leaving, Status::Left})
        if (member.status == cluster::to_string(status))
            return status;
    return Status::Failed;
}

services::Catalog catalog_of_members(const std::vector<api::MemberInfo>& members) {
    std::deque<Bytes> encoded;
    std::vector<services::Host> hosts;
    for (const api::MemberInfo& member : members) {
        if (const Result<Bytes> tags = cluster::encode_tags(member.tags)) {
            hosts.push_back({member.name, member.endpoint, encoded.emplace_back(*tags),
                             member_status_of(member), member.suspect.value_or(false),
                             member.held_until_ns.has_value()});
        }
    }
    return services::Catalog(hosts);
}

}  // namespace

Result<ClusterView> make_cluster_view(const std::vector<api::MemberInfo>& members,
                                      const std::optional<Bytes>& leader,
                                      const ViewFilter& filter) {
    constexpr auto full = api::MemberFilter::Matching::Full;
    const api::FilterRequest& request = filter.members;
    const auto by_host =
        api::MemberFilter::compile({.name = request.name, .tags = request.tags}, full);
    const auto by_status = api::MemberFilter::compile(
        {.status = request.status.empty() ? "alive|leaving|failed" : request.status}, full);
    if (!by_host || !by_status)
        return (by_host ? by_status : by_host).error();

    ClusterView view;
    for (const api::MemberInfo* member : api::by_name(members)) {
        if (member->self.value_or(false))
            view.self = *member;
        if (member->name == leader)
            view.leader = *member;
        if (!by_host->matches(member->name, {}, member->tags) ||
            (filter.exclude_drained && cluster::is_drained(member->tags))) {
            continue;
        }
        view.hosts.insert(member->name);
        if (by_status->matches({}, member->status, {}) ||
            by_status->matches({}, member->shown_status(), {})) {
            view.members.push_back(*member);
        }
    }
    const services::Catalog catalog = catalog_of_members(members);
    for (const services::Instance& instance : catalog.all())
        if (view.hosts.contains(instance.member) && (instance.healthy() || !filter.healthy))
            view.instances.emplace_back(api::InstanceInfo::of(instance)).tags = *instance.tags;
    return view;
}

}  // namespace muster::cli
