// The rule that decides which instances a lookup uses (docs/internals/routing.md, "Tiers").
// RoutingView gives each instance a tier. Every consumer applies its own filters first, and then
// these functions. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

namespace muster::services {

enum class Tier : std::uint8_t {
    Preferred,
    Backup,   // healthy, but its member does not share this agent's value of `prefer_tag`
    Reserve,  // probably works, but is used only if no other instance matches
    Unusable,
};

// In these two functions, `best` is the best tier among the instances that match the lookup.
constexpr bool is_healthy(Tier tier, Tier best) {
    return tier < Tier::Reserve || (tier == Tier::Reserve && best == Tier::Reserve);
}
constexpr bool is_backup(Tier tier, Tier best) {
    return tier == Tier::Backup && best == Tier::Preferred;
}

// Calls `use(instance, best)` for each instance, where `best` is the best tier in its service.
// REQUIRES: the instances of each service are adjacent.
template <class T, class ServiceOf, class TierOf, class Use>
void for_each_with_best_tier(std::vector<T>& instances, ServiceOf service_of, TierOf tier_of,
                             Use use) {
    for (auto first = instances.begin(); first != instances.end();) {
        Tier best = Tier::Unusable;
        auto last = first;
        for (; last != instances.end() && service_of(*last) == service_of(*first); ++last)
            best = std::min(best, tier_of(*last));
        for (; first != last; ++first)
            use(*first, best);
    }
}

// Keeps the instances of one service that a pick or a DNS answer chooses from. It skips those on
// suspected members, unless most are suspected. The fault is then more likely with this agent.
template <class T, class TierOf, class IsSuspect>
void keep_targets(std::vector<T>& instances, TierOf tier_of, IsSuspect is_suspect) {
    const auto best_tier = [&] {
        Tier best = Tier::Unusable;
        for (const T& each : instances)
            best = std::min(best, tier_of(each));
        return best;
    };
    std::erase_if(instances, [&, best = best_tier()](const T& each) {
        return !is_healthy(tier_of(each), best);
    });
    if (2 * std::ranges::count_if(instances, is_suspect) <= std::ssize(instances))
        std::erase_if(instances, is_suspect);
    std::erase_if(instances, [&, best = best_tier()](const T& each) {
        return is_backup(tier_of(each), best);
    });
}

}  // namespace muster::services
