#include "agent/features/services/instance.h"

#include <algorithm>
#include <utility>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/features/data/tag.h"
#include "agent/features/services/published.h"
#include "swim/base/lookup.h"

namespace muster::services {

bool may_have_instances(const Host& host) {
    return (host.status != cluster::Status::Left || host.departing) &&
           (host.published || cluster::may_have_service_tags(host.tags));
}

bool is_reachable(const Endpoint& address) {
    return !address.is_unspecified() && !address.is_wildcard();
}

Health own_health(bool drained, bool up, std::uint32_t weight) {
    if (drained)
        return Health::Drained;
    if (!up)
        return Health::Down;
    return weight == 0 ? Health::ZeroWeight : Health::Healthy;
}

Health health_on(const Host& host, Health own) {
    if (host.held_out)
        return Health::HeldOut;
    if (host.status == cluster::Status::Leaving)
        return Health::Leaving;
    if (host.status != cluster::Status::Alive)
        return Health::Failed;
    return own;
}

SplitTags split_tags(const Host& host) {
    const auto tags = std::make_shared<cluster::Tags>(cluster::decode_tags(host.tags));
    SplitTags split{cluster::service_tags(*tags), tags, cluster::is_drained(*tags)};
    data::erase_announcements(host.name, *tags);
    if (auto counter = tags->extract(Bytes(cluster::service_counter_tag_name)))
        split.counter = std::move(counter.mapped());
    for (const ServiceTag& tag : split.services)
        tags->erase(tag.name.tag_name());
    return split;
}

const char* to_string(Health health) {
    return enum_name(health, {"", "held-out", "failed", "leaving", "drained", "down", "zero-weight",
                              "unresolved", "no-port", "unreachable"});
}

Instance instance_of(const Host& host, bool drained, const ServiceTag& tag) {
    return {.name = tag.name,
            .member = Bytes(host.name),
            .endpoint = tag.endpoint(host.endpoint),
            .weight = tag.weight,
            .health = health_on(host, own_health(drained, tag.up, tag.weight)),
            .suspect = host.suspect};
}

std::vector<Instance> instances_of(const Host& host) {
    return instances_of(host,
                        host.published ? host.published->extras() : std::vector<ServiceTag>());
}

std::vector<Instance> instances_of(const Host& host, const std::vector<ServiceTag>& extras) {
    if (host.status == cluster::Status::Left || (extras.empty() && !may_have_instances(host)))
        return {};
    const SplitTags split = split_tags(host);
    const auto by_name = [](const ServiceTag& a, const ServiceTag& b) { return a.name < b.name; };
    std::vector<ServiceTag> all;
    std::ranges::set_union(split.services, extras, std::back_inserter(all), by_name);
    std::vector<Instance> instances;
    for (const ServiceTag& tag : all) {
        Instance instance = instance_of(host, split.drained, tag);
        instance.tags = split.others;
        instance.extra = !std::ranges::binary_search(split.services, tag, by_name);
        if (is_reachable(instance.endpoint))
            instances.push_back(std::move(instance));
    }
    return instances;
}

bool serves(const Host& host, BytesView service, const cluster::Tags& required) {
    const auto [first, last] =
        host.published ? host.published->section.range(service) : Section().range(service);
    if (first == last && !host.tags.contains(service))
        return false;
    const std::vector<Instance> instances = instances_of(host);
    return std::ranges::any_of(instances, [&](const Instance& each) {
        return each.name.service == service && each.healthy() && each.has_tags(required);
    });
}

}  // namespace muster::services
