#include "agent/services/catalog.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace muster::services {

Catalog::Catalog(std::span<const Host> hosts) {
    for (const Host& host : hosts) {
        for (Instance& instance : instances_of(host))
            instances_.push_back(std::move(instance));
    }
    std::sort(instances_.begin(), instances_.end(), [](const Instance& a, const Instance& b) {
        return std::tie(a.name.service, a.member, a.name.id) <
               std::tie(b.name.service, b.member, b.name.id);
    });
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
