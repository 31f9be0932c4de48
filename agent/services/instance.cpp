#include "agent/services/instance.h"

#include <algorithm>

#include "agent/cluster/muster_tag.h"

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

bool Instance::has_tags(const cluster::Tags& required) const {
    return std::all_of(required.begin(), required.end(), [this](const auto& wanted) {
        const auto found = tags->find(wanted.first);
        return found == tags->end() ? wanted.second.empty() : found->second == wanted.second;
    });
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
        const Endpoint endpoint = tag.endpoint(host.endpoint);
        if (endpoint.is_unspecified() || endpoint.is_wildcard())
            continue;  // no client could connect to it
        instances.push_back({.name = tag.name,
                             .member = Bytes(host.name),
                             .endpoint = endpoint,
                             .weight = tag.weight,
                             .health = health_of(host, drained, tag),
                             .suspect = host.suspect,
                             .tags = tags});
    }
    return instances;
}

}  // namespace muster::services
