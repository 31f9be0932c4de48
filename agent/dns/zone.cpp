#include "agent/dns/zone.h"

#include <algorithm>

#include "agent/services/instance.h"

namespace muster::dns {

namespace {

Zone::Service make_service(const std::vector<const Zone::Instance*>& healthy) {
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
    Zone::Service service;
    for (const auto& [endpoint, weight] : weights) {
        service.targets.push_back({endpoint, weight});
        std::vector<Endpoint>& addresses = endpoint.is_ipv4() ? service.ipv4 : service.ipv6;
        // The map is ordered by address, so duplicates are adjacent.
        if (addresses.empty() || !addresses.back().same_host(endpoint))
            addresses.push_back(endpoint.with_port(0));
    }
    return service;
}

}  // namespace

Zone::Zone(std::span<const Instance> instances) {
    std::map<BytesView, std::vector<const Instance*>> healthy;
    for (const Instance& instance : instances) {
        std::vector<const Instance*>& of_service = healthy[instance.service];
        if (instance.healthy)
            of_service.push_back(&instance);
    }
    for (const auto& [name, of_service] : healthy)
        services_.emplace(name, make_service(of_service));
}

const Zone::Service* Zone::find(BytesView name) const {
    const auto found = services_.find(name);
    return found != services_.end() ? &found->second : nullptr;
}

}  // namespace muster::dns
