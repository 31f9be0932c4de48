#include "agent/services/instance.h"

#include <algorithm>
#include <utility>

#include "agent/cluster/tags/muster_tag.h"

namespace muster::services {
namespace {

Health health_of(const Host& host, bool drained, const ServiceTag& tag) {
    if (host.held_out)
        return Health::HeldOut;
    if (host.status == cluster::Status::Leaving)
        return Health::Leaving;
    if (host.status != cluster::Status::Alive)
        return Health::Failed;
    if (drained)
        return Health::Drained;
    if (!tag.up)
        return Health::Down;
    return tag.weight == 0 ? Health::ZeroWeight : Health::Healthy;
}

}  // namespace

const char* reason_name(Health health) {
    switch (health) {
        case Health::Healthy:
            return "";
        case Health::HeldOut:
            return "held-out";
        case Health::Failed:
            return "failed";
        case Health::Leaving:
            return "leaving";
        case Health::Drained:
            return "drained";
        case Health::Down:
            return "down";
        case Health::ZeroWeight:
            return "zero-weight";
    }
    return "";
}

Instance instance_of(const Host& host, bool drained, const ServiceTag& tag) {
    return {.name = tag.name,
            .member = Bytes(host.name),
            .endpoint = tag.endpoint(host.endpoint),
            .weight = tag.weight,
            .health = health_of(host, drained, tag),
            .suspect = host.suspect,
            .is_reserve = host.held_out && !drained && tag.up && tag.weight > 0};
}

std::vector<Instance> instances_of(const Host& host) {
    if (host.status == cluster::Status::Left || !cluster::may_have_service_tags(host.tags))
        return {};
    const auto tags = std::make_shared<cluster::Tags>(cluster::decode_tags(host.tags));
    const bool drained = cluster::is_drained(*tags);
    tags->erase(Bytes(cluster::service_counter_tag_name));
    std::vector<Instance> instances;
    for (const ServiceTag& tag : cluster::service_tags(*tags)) {
        tags->erase(tag.name.tag_name());
        Instance instance = instance_of(host, drained, tag);
        instance.tags = tags;
        // No client could connect to a member without a usable address.
        if (!instance.endpoint.is_unspecified() && !instance.endpoint.is_wildcard())
            instances.push_back(std::move(instance));
    }
    return instances;
}

bool serves(const Host& host, BytesView service, const cluster::Tags& required) {
    const std::vector<Instance> instances = instances_of(host);
    return std::any_of(instances.begin(), instances.end(), [&](const Instance& each) {
        return each.name.service == service && each.healthy() && each.has_tags(required);
    });
}

}  // namespace muster::services
