#include "agent/frontends/dns/zone.h"

#include <algorithm>
#include <utility>

#include "agent/features/services/host_address.h"
#include "agent/features/services/section.h"
#include "agent/frontends/dns/message.h"
#include "swim/base/ascii.h"

namespace muster::dns {

namespace {

using services::Catalog;

Bytes backwards(BytesView name) {
    return Bytes(name.rbegin(), name.rend());
}

// Other tags, such as Traefik's rules, get no name and so cost no memory.
bool is_nameable_tag(BytesView tag) {
    return !tag.empty() && tag.size() <= max_label_size &&
           ascii::has_only(tag, ascii::is_lower_or_digit, "-_.");
}

// Skips an address that equals the previous one, so sorted endpoints give no duplicates.
void append_address(const Endpoint& endpoint, Zone::Records& records) {
    std::vector<Endpoint>& addresses = endpoint.is_ipv4() ? records.ipv4 : records.ipv6;
    if (addresses.empty() || !addresses.back().same_host(endpoint))
        addresses.push_back(endpoint.with_port(0));
}

// Returns the instance's tags that have a name, in lower case.
std::set<Bytes> nameable_tags(std::optional<BytesView> encoded) {
    const services::Description description =
        services::decode_description(encoded.value_or("")).value_or(services::Description());
    std::set<Bytes> tags;
    for (const Bytes& each : description.tags)
        if (Bytes tag = ascii::lowercase(each); is_nameable_tag(tag))
            tags.insert(std::move(tag));
    return tags;
}

// Returns true if the instance is up and lacks only a port. It has address records, but no SRV.
bool lacks_only_port(const Catalog& catalog, Catalog::Ref ref) {
    if (ref.health != services::Health::ZeroWeight ||
        services::is_unresolved(catalog.endpoint(ref))) {
        return false;
    }
    const auto description = services::decode_description(catalog.description(ref).value_or(""));
    return description && !description->has_port && description->listed_weight != 0;
}

Zone::Records make_records(const Catalog& catalog, std::vector<Catalog::Ref> refs) {
    std::set<Endpoint> endpoints;
    for (const Catalog::Ref ref : refs)
        if (lacks_only_port(catalog, ref))
            endpoints.insert(catalog.endpoint(ref));
    services::keep_targets(
        refs, [](Catalog::Ref ref) { return ref.tier; },
        [&](Catalog::Ref ref) { return catalog.is_suspect(ref); });
    // Several members may announce the same address and port.
    std::map<Endpoint, std::uint16_t> weights;
    for (const Catalog::Ref ref : refs) {
        std::uint16_t& weight = weights[catalog.endpoint(ref)];
        weight = std::max<std::uint16_t>(weight, ref.weight);
    }
    Zone::Records records;
    for (const auto& [endpoint, weight] : weights) {
        records.targets.push_back({endpoint, weight});
        endpoints.insert(endpoint);
    }
    for (const Endpoint& endpoint : endpoints)
        append_address(endpoint, records);
    return records;
}

}  // namespace

void Zone::add_service(BytesView service) const {
    if (service.empty() || services_.contains(service))
        return;
    const Catalog& catalog = *table_->catalog;
    const Bytes name = Bytes(service) + ".service";
    std::map<Bytes, std::vector<Catalog::Ref>> by_name;
    for (const Catalog::Ref ref : catalog.candidates(service)) {
        by_name[name].push_back(ref);
        const std::optional<BytesView> description = catalog.description(ref);
        if (ref.tier != services::Tier::Unusable && !description)
            awaiting_tags_.emplace(service);
        for (const Bytes& tag : nameable_tags(description))
            by_name[(tag + ".").append(name)].push_back(ref);
    }
    if (!by_name.empty())  // clients choose the names, so unknown ones are not remembered
        services_.emplace(service);
    for (auto& [each, refs] : by_name)
        names_.emplace(backwards(each), make_records(catalog, std::move(refs)));
}

// Adds "_TAG.service", the parent of "_NAME._TAG.service".
void Zone::add_tag_parents() const {
    if (std::exchange(has_tag_parents_, true))
        return;
    for (const Catalog::Ref ref : table_->catalog->candidates({})) {
        for (const Bytes& tag : nameable_tags(table_->catalog->description(ref)))
            if (!tag.contains('.'))
                names_.try_emplace(backwards("_" + tag + ".service"));
    }
}

void Zone::add_members() const {
    if (std::exchange(has_members_, true))
        return;
    for (const services::RoutingTable::Member& member : table_->members) {
        if (member.status != cluster::Status::Left) {
            append_address(member.endpoint.plain(),
                           names_[backwards(ascii::lowercase(member.name) + ".node")]);
        }
    }
}

const Zone::Records* Zone::find(BytesView name) const {
    constexpr BytesView suffix = ".service";
    if (name == "_tcp.service")
        return &no_records_;
    if (name.ends_with(suffix)) {
        const BytesView labels = name.substr(0, name.size() - suffix.size());
        const BytesView last = labels.substr(labels.rfind('.') + 1);
        last.starts_with('_') ? add_tag_parents() : add_service(last);
    } else {
        add_members();
    }
    Bytes key = backwards(name);
    if (const auto found = names_.find(key); found != names_.end())
        return &found->second;
    key.push_back('.');
    const auto below = names_.lower_bound(key);
    return below != names_.end() && below->first.starts_with(key) ? &no_records_ : nullptr;
}

bool Zone::is_loading(BytesView service, bool by_tag) const {
    if (!table_->is_loading)
        return false;
    add_service(service);
    return !table_->catalog->incomplete().empty() || (by_tag && awaiting_tags_.contains(service));
}

}  // namespace muster::dns
