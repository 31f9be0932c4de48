#include "cli/commands/render/view.h"

#include <algorithm>
#include <set>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/frontends/api/protocol/member_filter.h"

namespace muster::cli {

std::vector<api::MemberInfo> with_doubted_alive(std::vector<api::MemberInfo> members,
                                                const api::ServicesReply& services) {
    for (api::MemberInfo& member : members) {
        if (member.status == api::MemberStatus::Failed &&
            std::ranges::binary_search(services.doubted, member.name)) {
            member.status = api::MemberStatus::Alive;
        }
    }
    return members;
}

Result<ClusterView> make_cluster_view(const std::vector<api::MemberInfo>& members,
                                      const api::ServicesReply& services,
                                      const std::optional<Bytes>& leader,
                                      const ViewFilter& filter) {
    constexpr auto full = api::MemberFilter::Matching::Full;
    const api::FilterRequest& request = filter.members;
    const auto by_host =
        api::MemberFilter::compile({.name = request.name, .tags = request.tags}, full);
    const auto by_status = api::MemberFilter::compile(
        {.status = request.status.empty() ? "alive|leaving|left|failed" : request.status}, full);
    if (!by_host || !by_status)
        return (by_host ? by_status : by_host).error();

    ClusterView view{.is_loading = services.loading};
    std::set<BytesView> hosts;  // the members whose instances the filter selects
    for (const api::MemberInfo* member : api::by_name(members)) {
        if (member->self.value_or(false))
            view.self = *member;
        if (member->name == leader)
            view.leader = *member;
        if (!by_host->matches(member->name, {}, member->tags) ||
            (filter.exclude_self && member->self.value_or(false)) ||
            (filter.exclude_drained && cluster::is_drained(member->tags))) {
            continue;
        }
        hosts.insert(member->name);
        if (by_status->matches({}, member->status.text, {}) ||
            by_status->matches({}, member->shown_status().text, {})) {
            view.members.push_back(*member);
        }
    }
    for (const Bytes& name : services.incomplete)
        if (hosts.contains(name))
            view.lacks_instances_of = name;
    for (const api::InstanceInfo& instance : services.instances)
        if (hosts.contains(instance.member))
            view.instances.push_back(instance);
    api::apply_tiers(view.instances);
    if (filter.healthy)
        std::erase_if(view.instances, [](const auto& each) { return !each.healthy; });
    return view;
}

}  // namespace muster::cli
