#include "cli/commands/render/published.h"

#include <tuple>
#include <utility>

namespace muster::cli {

void Published::update(const std::vector<api::MemberInfo>& listed,
                       const std::vector<api::MemberInfo>& shown,
                       const api::ServicesReply& instances, const api::DataReply& keys) {
    std::map<Bytes, Entry> before = std::exchange(members_, {});
    std::set<BytesView> alive;
    for (const api::MemberInfo& member : listed)
        if (member.status == "alive")
            alive.insert(member.name);
    for (const api::InstanceInfo& instance : instances.instances) {
        members_[instance.member].instances.push_back(instance);
        if (instance.reason == "failed")  // the member returned between the two requests
            alive.erase(instance.member);
    }
    for (const Bytes& name : instances.incomplete)
        members_[name].lacks_instances = true;
    for (const api::MemberData& copy : keys.members) {
        std::optional<format::TextMap>& values = members_[copy.member].data;
        if (!copy.stale || !copy.data.empty())
            values = copy.data;
        else
            values = before.contains(copy.member) ? before[copy.member].data : std::nullopt;
    }
    for (const api::MemberInfo& member : shown) {
        const bool is_kept = member.status == "alive" && !alive.contains(member.name);
        if (is_kept && before.contains(member.name))
            members_[member.name] = std::move(before[member.name]);
    }
}

void Published::add_to(ClusterView& view, const ViewFilter& filter, bool described_only) const {
    for (const auto& [name, entry] : members_) {
        if (entry.data && !entry.data->empty())
            view.data[name] = *entry.data;
        if (entry.lacks_instances && view.hosts.contains(name))
            view.lacks_instances_of = name;
    }
    for (const api::MemberInfo& member : view.members) {
        const auto found = members_.find(member.name);
        if (found == members_.end() || found->second.data)
            continue;
        view.lacks_any_data = true;
        if (member.status == "alive")
            view.lacks_data_of = member.name;
    }
    add_instances(view, filter.healthy, described_only);
}

void Published::add_instances(ClusterView& view, bool healthy_only, bool described_only) const {
    const auto key_of = [](const api::InstanceInfo& each) {
        return std::tuple(each.service, each.member, each.id);
    };
    std::map<std::tuple<Bytes, Bytes, Bytes>, api::InstanceInfo> merged;
    for (api::InstanceInfo& instance : std::exchange(view.instances, {})) {
        instance.undescribed = true;
        merged.emplace(key_of(instance), instance);
    }
    for (const auto& [name, entry] : members_) {
        for (const api::InstanceInfo& each : entry.instances) {
            if (const auto tagged = merged.find(key_of(each)); tagged != merged.end()) {
                tagged->second.instance_tags = each.instance_tags;
                tagged->second.meta = each.meta;
                tagged->second.undescribed = each.undescribed;
            } else if (each.extra && view.hosts.contains(name) && (each.healthy || !healthy_only)) {
                merged.emplace(key_of(each), each);
            }
        }
    }
    for (auto& [key, instance] : merged)
        if (!described_only || !instance.undescribed)
            view.instances.push_back(std::move(instance));
}

}  // namespace muster::cli
