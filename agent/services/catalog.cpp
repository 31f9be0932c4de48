#include "agent/services/catalog.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace muster::services {
namespace {

void use_reserves_if_needed(std::span<Instance> service) {
    if (std::any_of(service.begin(), service.end(),
                    [](const Instance& each) { return each.healthy(); })) {
        return;
    }
    for (Instance& instance : service)
        if (instance.is_reserve)
            instance.health = Health::Healthy;
}

}  // namespace

Catalog::Catalog(std::span<const Host> hosts) {
    for (const Host& host : hosts)
        for (Instance& instance : instances_of(host))
            instances_.push_back(std::move(instance));
    std::sort(instances_.begin(), instances_.end(), [](const Instance& a, const Instance& b) {
        return std::tie(a.name.service, a.member, a.name.id) <
               std::tie(b.name.service, b.member, b.name.id);
    });
    for (std::span<Instance> rest = instances_; !rest.empty();) {
        const std::size_t count = find(rest.front().name.service).size();
        use_reserves_if_needed(rest.first(count));
        rest = rest.subspan(count);
    }
}

std::span<const Instance> Catalog::find(BytesView service) const {
    const auto first =
        std::partition_point(instances_.begin(), instances_.end(),
                             [&](const Instance& each) { return each.name.service < service; });
    const auto last = std::partition_point(first, instances_.end(), [&](const Instance& each) {
        return each.name.service == service;
    });
    return {first, last};
}

}  // namespace muster::services
