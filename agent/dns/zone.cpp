#include "agent/dns/zone.h"

#include <algorithm>

#include "agent/dns/message.h"
#include "agent/services/instance.h"

namespace muster::dns {

namespace {

Bytes backwards(BytesView name) {
    return Bytes(name.rbegin(), name.rend());
}

// Other tags, such as Traefik's rules, get no name and so cost no memory.
bool is_nameable_tag(BytesView tag) {
    return !tag.empty() && tag.size() <= max_label_size &&
           tag.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") == BytesView::npos;
}

// Skips an address that equals the previous one, so sorted endpoints give no duplicates.
void append_address(const Endpoint& endpoint, Zone::Records& records) {
    std::vector<Endpoint>& addresses = endpoint.is_ipv4() ? records.ipv4 : records.ipv6;
    if (addresses.empty() || !addresses.back().same_host(endpoint))
        addresses.push_back(endpoint.with_port(0));
}

Zone::Records make_records(const std::vector<const Zone::Instance*>& healthy) {
    const auto suspects = std::count_if(healthy.begin(), healthy.end(),
                                        [](const Zone::Instance* each) { return each->suspect; });
    const bool skip = services::skips_suspects(healthy.size(), static_cast<std::size_t>(suspects));
    // Several members may announce the same address and port.
    std::map<Endpoint, std::uint16_t> weights;
    for (const Zone::Instance* instance : healthy) {
        if (skip && instance->suspect)
            continue;
        std::uint16_t& weight = weights[instance->endpoint.plain()];
        weight = std::max(weight, instance->weight);
    }
    Zone::Records records;
    for (const auto& [endpoint, weight] : weights) {
        records.targets.push_back({endpoint, weight});
        append_address(endpoint, records);
    }
    return records;
}

}  // namespace

Zone::Zone(std::span<const Instance> instances, std::span<const Member> members,
           bool awaits_instances)
    : awaits_instances_(awaits_instances) {
    std::map<Bytes, std::vector<const Instance*>> healthy;  // by the name below "service"
    healthy.try_emplace("_tcp");
    const auto add = [&healthy](const Bytes& name, const Instance& instance) {
        std::vector<const Instance*>& named = healthy[name];
        // An instance may repeat a tag.
        if (instance.healthy && (named.empty() || named.back() != &instance))
            named.push_back(&instance);
    };
    for (const Instance& instance : instances) {
        add(Bytes(instance.service), instance);
        if (instance.awaits_tags)
            awaiting_tags_.emplace(instance.service);
        for (const Bytes& each : instance.tags) {
            Bytes tag = lower_case(each);
            if (!is_nameable_tag(tag))
                continue;
            if (tag.find('.') == Bytes::npos)
                healthy.try_emplace("_" + tag);  // the parent of _NAME._TAG
            add(tag.append(".").append(instance.service), instance);
        }
    }
    for (const auto& [name, named] : healthy)
        names_.emplace(backwards(name + ".service"), make_records(named));
    for (const Member& member : members) {
        append_address(member.address.plain(),
                       names_[backwards(lower_case(member.name) + ".node")]);
    }
}

const Zone::Records* Zone::find(BytesView name) const {
    Bytes key = backwards(name);
    if (const auto found = names_.find(key); found != names_.end())
        return &found->second;
    key.push_back('.');
    const auto below = names_.lower_bound(key);
    return below != names_.end() && below->first.starts_with(key) ? &no_records_ : nullptr;
}

bool Zone::is_loading(BytesView service, bool by_tag) const {
    return awaits_instances_ || (by_tag && awaiting_tags_.contains(service));
}

}  // namespace muster::dns
