// RoutingChecker runs each member's RoutingView, and compares its picks of the service "web" with
// the simulator's truth. It does so without a filter and for the instance tag "primary".
//
// - A lookup that a reachable instance matches is not empty for longer than max_exclusion.
// - An unreachable instance is not offered for longer than max_dead_offer.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>

#include "agent/features/services/routing_view.h"
#include "agent/sim/world.h"

namespace muster::sim {

inline constexpr Duration max_dead_offer = std::chrono::seconds(20);

class RoutingChecker {
public:
    // REQUIRES: `world` does not run after this object is destroyed.
    explicit RoutingChecker(World& world);
    RoutingChecker(const RoutingChecker&) = delete;
    RoutingChecker& operator=(const RoutingChecker&) = delete;

    // While this is set, the network's faults block only gossip.
    void set_only_gossip_blocked(bool is_on) { is_only_gossip_blocked_ = is_on; }
    // Returns the first violation, or an empty string.
    const std::string& violation() const { return violation_; }

private:
    // One run of an agent.
    struct Observer {
        RunId run = 0;
        services::RoutingView view;
        std::map<Endpoint, TimePoint> timeouts = {};  // of the tests that will fail
        // The keys have the instance tag, which is empty for no filter.
        std::map<Bytes, TimePoint> empty_since = {};
        std::map<std::pair<Bytes, HostId>, TimePoint> dead_since = {};
    };

    void poll();
    void run_tests(HostId host, Observer& observer);
    void check_lookup(HostId host, Observer& observer, const Bytes& tag);
    bool works(HostId observer, HostId subject) const;
    bool offers(HostId subject, const Bytes& tag) const;
    void report(HostId observer, const Bytes& tag, const std::string& problem);

    World& world_;
    std::map<HostId, Observer> observers_;
    bool is_only_gossip_blocked_ = false;
    std::string violation_;
};

}  // namespace muster::sim
