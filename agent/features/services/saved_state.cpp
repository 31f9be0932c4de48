#include "agent/features/services/saved_state.h"

#include <utility>

#include "swim/base/integers.h"

namespace muster::services {

std::vector<SavedInstance> instances_from_tags(const cluster::Tags& announced,
                                               const cluster::Tags& by_hand) {
    std::vector<SavedInstance> instances;
    if (!counter_from_tags(announced))
        return instances;  // the agent checked nothing
    for (ServiceTag& tag : cluster::service_tags(announced))
        if (!by_hand.contains(tag.name.tag_name()))
            instances.push_back({.tag = std::move(tag)});
    return instances;
}

std::optional<std::uint8_t> counter_from_tags(const cluster::Tags& announced) {
    const auto found = announced.find(cluster::service_counter_tag_name);
    if (found == announced.end())
        return std::nullopt;
    return parse_integer<std::uint8_t>(found->second, 16);
}

bool is_same_boot(const ClockReading& earlier, const ClockReading& later) {
    if (earlier.since_boot < Duration::zero() || earlier.since_boot > later.since_boot ||
        earlier.wall < later.wall - later.since_boot || earlier.wall > later.wall) {
        return false;
    }
    // NTP corrects the wall clock's rate by up to 500 ppm.
    const Duration elapsed = later.since_boot - earlier.since_boot;
    return std::chrono::abs(later.wall - earlier.wall - elapsed) <=
           std::chrono::seconds(1) + elapsed / 2000;
}

}  // namespace muster::services
