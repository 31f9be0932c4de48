#include "agent/features/hooks/down_repeats.h"

#include <algorithm>

namespace muster::hooks {

namespace {

enum class Route : std::uint8_t {
    Up,       // healthy on a live member, so a `service-up` reports it
    Kept,     // gets traffic although it was reported down
    Standby,  // gets no traffic, but may get it again without an event
    Gone,
};

// Looks instances up in a catalog. It lists a service once for consecutive lookups.
class RouteFinder {
public:
    explicit RouteFinder(const services::Catalog& catalog) : catalog_(catalog) {}

    // `instance` is SERVICE or SERVICE.ID.
    Route find(BytesView instance, BytesView member) {
        const BytesView service = instance.substr(0, instance.find('.'));
        const BytesView id = instance.substr(std::min(instance.size(), service.size() + 1));
        if (service != service_) {
            service_ = service;
            refs_ = catalog_.refs(service);
        }
        auto ref = std::ranges::partition_point(
            refs_, [&](Ref each) { return catalog_.member(each) < member; });
        for (; ref != refs_.end() && catalog_.member(*ref) == member; ++ref)
            if (catalog_.id(*ref) == id)
                return route_of(*ref);
        return Route::Gone;
    }

private:
    using Ref = services::Catalog::Ref;

    Route route_of(Ref ref) const {
        if (ref.health == services::Health::Unreachable)
            return Route::Up;  // events follow the member list
        if (ref.tier == services::Tier::Reserve) {
            const bool is_used = ref.healthy() || catalog_.has_unique_tag(ref, refs_);
            return is_used ? Route::Kept : Route::Standby;
        }
        if (catalog_.is_alive(ref))
            return ref.healthy() ? Route::Up : Route::Gone;
        return ref.healthy() ? Route::Kept : Route::Standby;
    }

    const services::Catalog& catalog_;
    Bytes service_;
    std::vector<Ref> refs_;
};

}  // namespace

void DownRepeats::on_run(const std::string& hook, const history::Change& down,
                         const services::Catalog& catalog) {
    const Key key{down.payload, down.subject, hook};
    runs_.erase(key);
    if (runs_.size() < max_tracked) {
        runs_[key] = {down.seq,
                      RouteFinder(catalog).find(down.payload, down.subject) == Route::Kept};
    }
}

std::vector<history::DeliveryOutcome> DownRepeats::take_due(const services::Catalog& catalog,
                                                            const IsPending& is_pending) {
    std::vector<history::DeliveryOutcome> repeats;
    RouteFinder routes(catalog);
    std::erase_if(runs_, [&](const auto& each) {
        const auto& [instance, member, hook] = each.first;
        if (is_pending(hook, member))
            return false;
        const Route route = routes.find(instance, member);
        if (route == Route::Up)
            return true;
        if ((route == Route::Kept) == each.second.had_traffic)
            return route == Route::Gone;
        repeats.push_back({hook, each.second.seq, history::DeliveryOutcome::Type::Repeated});
        return true;
    });
    return repeats;
}

}  // namespace muster::hooks
