// DownRepeats decides when a hook gets a `service-down` again (docs/internals/events.md, "Service
// events").
//
// The event follows the member list, but the instance may keep its traffic for a while, as a
// reserve or by a connection test. A hook that lists the service then still finds it, and no event
// would follow when that ends. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "agent/features/history/outbox.h"
#include "agent/features/services/catalog.h"

namespace muster::hooks {

class DownRepeats {
public:
    static constexpr std::size_t max_tracked = 4096;

    // Records that `hook` starts to run for a `service-down`, and can read `catalog`.
    void on_run(const std::string& hook, const history::Change& down,
                const services::Catalog& catalog);

    // Returns true if the hook has a pending service event of the member.
    using IsPending = std::function<bool(const std::string& hook, const Bytes& member)>;
    // Returns a repeat for each instance that has gained or lost its traffic since the hook ran.
    // It waits for pending events, which a repeat must not follow if they are newer.
    std::vector<history::DeliveryOutcome> take_due(const services::Catalog& catalog,
                                                   const IsPending& is_pending);
    bool empty() const { return runs_.empty(); }

private:
    using Key = std::tuple<Bytes, Bytes, std::string>;  // instance, member and hook
    struct Run {
        std::uint64_t seq = 0;
        bool had_traffic = false;
    };
    std::map<Key, Run> runs_;
};

}  // namespace muster::hooks
