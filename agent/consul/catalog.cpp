#include "agent/consul/catalog.h"

#include <algorithm>
#include <utility>

#include "agent/cluster/tags/muster_tag.h"
#include "agent/format/input.h"

namespace muster::consul {

namespace {

// Sets the indexes in `after`, given its previous state. Returns true if the two differ.
template <class Map>
bool assign_indexes(const Map& before, Map& after, std::uint64_t next) {
    bool changed = before.size() != after.size();
    for (auto& [key, entry] : after) {
        const auto old = before.find(key);
        entry.indexes = old == before.end() ? Indexes{next, next} : old->second.indexes;
        if (old == before.end() || old->second.value != entry.value) {
            entry.indexes.modified = next;
            changed = true;
        }
    }
    return changed;
}

Catalog::Nodes nodes_of(const std::vector<api::MemberInfo>& members,
                        const std::vector<api::InstanceInfo>& instances) {
    Catalog::Nodes nodes;
    for (const api::MemberInfo& member : members)
        if (member.status != "left")
            nodes[member.name].value = Node::of(member);
    for (const api::InstanceInfo& instance : instances) {
        const auto [position, is_new] = nodes.try_emplace(instance.member);
        Node& node = position->second.value;
        if (is_new) {
            node = Node::of({.name = instance.member,
                             .endpoint = instance.endpoint(),
                             .status = "left",
                             .tags = instance.tags.value_or(format::TextMap())});
        }
        // Clients combine the checks of an instance and its node. A healthy instance can be on a
        // member that is held out, or that StableView keeps.
        if (instance.healthy) {
            node.failure.clear();
            node.drained = false;
        }
    }
    return nodes;
}

}  // namespace

Node Node::of(const api::MemberInfo& member) {
    Node node{.name = member.name,
              .address = member.endpoint.ip_text(),
              .meta = member.tags,
              .drained = cluster::is_drained(member.tags)};
    if (member.status != "alive")
        node.failure = member.held_until_ns ? "held-out" : member.status;
    // These tags change with any service, and would wake the watchers of all the others.
    std::erase_if(node.meta, [](const auto& tag) {
        return tag.first == cluster::muster_tag_name || tag.first.starts_with("muster.") ||
               cluster::parse_service_tag(tag.first, tag.second);
    });
    return node;
}

Instance Instance::of(const api::InstanceInfo& info) {
    const cluster::InstanceName name{info.service, info.id};
    return {.node = info.member,
            .id = info.registered_id.empty() ? name.to_string() : info.registered_id,
            .service = info.registered_name.empty() ? info.service : info.registered_name,
            .tags = info.instance_tags,
            .meta = info.meta,
            .address = info.host.empty() ? info.addr : info.host,
            .port = info.port,
            .weight = info.weight,
            .failure = info.reason};
}

void Catalog::update(std::uint64_t view_index, const std::vector<api::MemberInfo>& members,
                     const std::vector<api::InstanceInfo>& instances) {
    const std::uint64_t next = std::max(index_ + 1, view_index);
    if (index_ == 0)
        index_ = unknown_.index = next;
    const Nodes before = std::exchange(nodes_, nodes_of(members, instances));
    const bool nodes_changed = assign_indexes(before, nodes_, next);
    if (update_services(next, instances) || nodes_changed)
        index_ = next;
}

bool Catalog::update_services(std::uint64_t next, const std::vector<api::InstanceInfo>& instances) {
    Services after;
    for (const api::InstanceInfo& info : instances) {
        Instance instance = Instance::of(info);
        auto& entry =
            after[format::keyword(instance.service)].instances[{instance.node, instance.id}];
        entry.value = std::move(instance);
    }
    const std::size_t present = after.size();
    for (const auto& known : services_)
        after.try_emplace(known.first);

    const auto has_changed_node = [&](const auto& entry) {
        return nodes_.at(entry.second.value.node).indexes.modified == next;
    };
    bool any_changed = false;
    for (auto& [name, each] : after) {
        const Service& before = service(name);
        const bool changed =
            assign_indexes(before.instances, each.instances, next) ||
            std::any_of(each.instances.begin(), each.instances.end(), has_changed_node);
        each.index = changed ? next : before.index;
        any_changed = any_changed || changed;
    }
    if (after.size() - present > max_vanished_services) {
        std::erase_if(after, [](const auto& each) { return each.second.instances.empty(); });
        unknown_.index = next;
    }
    services_ = std::move(after);
    return any_changed;
}

const Catalog::Service& Catalog::service(BytesView name) const {
    const auto found = services_.find(format::keyword(name));
    return found == services_.end() ? unknown_ : found->second;
}

std::uint64_t Catalog::index(const Selection& selection) const {
    switch (selection.route) {
        case Route::CatalogService:
        case Route::HealthService:
        case Route::HealthChecks:
            return service(selection.name).index;
        case Route::KeyValue:
            return 1;  // the store is always empty
        default:
            return index_;
    }
}

}  // namespace muster::consul
