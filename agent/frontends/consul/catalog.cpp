#include "agent/frontends/consul/catalog.h"

#include <algorithm>
#include <utility>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/features/services/foreign_name.h"
#include "swim/base/hash.h"

namespace muster::consul {

using Ref = services::Catalog::Ref;

namespace {

bool selects_one_service(Route route) {
    return route == Route::CatalogService || route == Route::HealthService ||
           route == Route::HealthChecks;
}

}  // namespace

Node Node::of(const services::RoutingTable::Member& member) {
    Node node{.name = member.name,
              .address = member.endpoint.ip_text(),
              .meta = cluster::decode_tags(member.tags)};
    node.drained = cluster::is_drained(node.meta);
    if (member.status != cluster::Status::Alive)
        node.failure = member.held_out ? "held-out" : cluster::to_string(member.status);
    // These tags change with any service, and would wake the watchers of all the others.
    std::erase_if(node.meta, [](const auto& tag) {
        return tag.first == cluster::muster_tag_name || tag.first.starts_with("muster.") ||
               cluster::parse_service_tag(tag.first, tag.second);
    });
    return node;
}

Instance Instance::of(const api::InstanceInfo& info) {
    const cluster::InstanceName name{info.service, info.id};
    // Consul's clients need no port, and resolve a host name themselves.
    const bool lacks_only_endpoint =
        info.reason == services::Health::NoPort || info.reason == services::Health::Unresolved;
    return {.node = info.member,
            .id = info.registered_id.empty() ? name.to_string() : info.registered_id,
            .service = info.registered_name.empty() ? info.service : info.registered_name,
            .tags = info.instance_tags,
            .meta = info.meta,
            .address = info.host.empty() ? info.addr : info.host,
            .port = info.no_port ? 0 : info.port,
            .weight = info.weight != 0 ? info.weight : info.listed_weight,
            .failure = info.backup           ? "backup"
                       : lacks_only_endpoint ? ""
                                             : info.reason.text,
            .tier = info.tier(),
            .in_maintenance = info.check && info.check->drained};
}

// Consul has no backups, so they count as critical while they are not needed.
void Instance::apply_tier(services::Tier best) {
    if (services::is_healthy(tier, best) && !services::is_backup(tier, best))
        failure.clear();
}

const Catalog::Entry* Catalog::Service::find(std::uint64_t key) const {
    const auto found =
        std::ranges::partition_point(entries, [key](const Entry& each) { return each.key < key; });
    return found != entries.end() && found->key == key ? &*found : nullptr;
}

std::uint64_t Catalog::key_of(Ref ref) const {
    return xxh3_64((table_->catalog->member(ref) + "/").append(table_->catalog->id(ref)));
}

void Catalog::update(std::shared_ptr<const services::RoutingTable> table) {
    const std::uint64_t next = std::max(index_ + 1, table->index);
    if (index_ == 0)
        index_ = unknown_index_ = next;
    const auto before = std::exchange(table_, std::move(table));
    bool has_changed = false;
    for (const Bytes& name : table_->catalog->changed_services(*before->catalog))
        has_changed = update_service(name, next) || has_changed;
    if (update_nodes(next) || has_changed)
        index_ = next;
    if (has_changed)
        forget_vanished_services(next);
}

bool Catalog::update_service(const Bytes& name, std::uint64_t next) {
    const services::Catalog& catalog = *table_->catalog;
    const auto found = services_.find(name);
    const Service before = found != services_.end() ? found->second : Service();
    Service after{.index = before.index};
    bool has_changed = false;
    for (const Ref ref : catalog.refs(name)) {
        if (!catalog.is_described(ref))
            continue;
        Entry entry{key_of(ref), catalog.fingerprint(ref), {next, next}};
        const Entry* const old = before.find(entry.key);
        if (old != nullptr)
            entry.indexes = old->indexes;
        if (old == nullptr || old->fingerprint != entry.fingerprint) {
            entry.indexes.modified = next;
            has_changed = true;
        }
        after.entries.push_back(entry);
        if ((ref.healthy() && !catalog.is_alive(ref)) || catalog.has_left(ref))
            after.kept_members.push_back(catalog.member(ref));
    }
    has_changed = has_changed || after.entries.size() != before.entries.size();
    if (!has_changed && after.entries.empty())
        return false;
    std::ranges::sort(after.entries, {}, &Entry::key);
    after.index = has_changed ? next : after.index;
    services_[name] = std::move(after);
    return has_changed;
}

bool Catalog::update_nodes(std::uint64_t next) {
    std::set<BytesView> kept;
    for (const auto& [name, service] : services_)
        kept.insert_range(service.kept_members);
    std::set<BytesView> listed;
    bool has_changed = false;
    for (const services::RoutingTable::Member& member : table_->members) {
        const bool is_kept = kept.contains(member.name);
        if (member.status == cluster::Status::Left && !is_kept)
            continue;
        listed.insert(member.name);
        const auto old = sources_.find(member.name);
        if (old == sources_.end() || old->second.first != member || old->second.second != is_kept)
            has_changed = update_node({member, is_kept}, next) || has_changed;
    }
    if (listed.size() == nodes_.size())
        return has_changed;
    const auto is_gone = [&listed](const auto& each) { return !listed.contains(each.first); };
    std::erase_if(nodes_, is_gone);
    std::erase_if(sources_, is_gone);
    return true;
}

bool Catalog::update_node(const NodeSource& source, std::uint64_t next) {
    const auto& [member, is_kept] = source;
    sources_[member.name] = source;
    Node node = Node::of(member);
    if (is_kept)  // clients combine the checks of an instance and its node
        node.failure.clear();
    const auto [position, is_new] =
        nodes_.try_emplace(member.name, Indexed<Node>{{}, {next, next}});
    if (!is_new && position->second.value == node)
        return false;
    position->second.value = std::move(node);
    position->second.indexes.modified = next;
    for (const Bytes& name : table_->catalog->services_of(member.name))
        if (const auto service = services_.find(name); service != services_.end())
            service->second.index = next;
    return true;
}

void Catalog::forget_vanished_services(std::uint64_t next) {
    const auto has_vanished = [](const auto& each) { return each.second.entries.empty(); };
    if (std::cmp_greater(std::ranges::count_if(services_, has_vanished), max_vanished_services)) {
        std::erase_if(services_, has_vanished);
        unknown_index_ = next;
    }
}

std::vector<BytesView> Catalog::services() const {
    std::vector<BytesView> names;
    for (const auto& [name, service] : services_)
        if (!service.entries.empty())
            names.emplace_back(name);
    return names;
}

std::vector<Indexed<Instance>> Catalog::instances(BytesView service,
                                                  const NodeFilter& filter) const {
    std::vector<Indexed<Instance>> all;
    const auto found = services_.find(service);
    if (found == services_.end())
        return all;
    const services::Catalog& catalog = *table_->catalog;
    for (const Ref ref : catalog.refs(service)) {
        const Entry* const entry = found->second.find(key_of(ref));
        const auto node = nodes_.find(catalog.member(ref));
        if (entry != nullptr && node != nodes_.end() && filter(node->second.value)) {
            all.push_back(
                {Instance::of(api::InstanceInfo::of(catalog.instance(ref))), entry->indexes});
            all.back().value.in_maintenance = catalog.is_drained(ref);
        }
    }
    return all;
}

std::uint64_t Catalog::index(const Selection& selection) const {
    if (selection.route == Route::KeyValue)
        return 1;  // the store is always empty
    if (!selects_one_service(selection.route))
        return index_;
    const auto found = services_.find(services::service_name_for(selection.name));
    return found != services_.end() ? found->second.index : unknown_index_;
}

bool Catalog::is_loading(const Selection& selection) const {
    const services::Catalog& catalog = *table_->catalog;
    if (!table_->is_loading)
        return false;
    if (!selects_one_service(selection.route) || !catalog.incomplete().empty())
        return true;
    const std::vector<Ref> refs = catalog.candidates(services::service_name_for(selection.name));
    return std::ranges::any_of(refs, [&](Ref ref) {
        return ref.tier != services::Tier::Unusable && !catalog.is_described(ref);
    });
}

}  // namespace muster::consul
