// RouteMonitor runs the agent's RoutingView, and opens the connections that it asks for.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <memory>
#include <optional>

#include "agent/features/services/routing_view.h"
#include "agent/features/services/runner/socket_checks.h"
#include "agent/runtime/event_loop.h"
#include "agent/runtime/node_driver.h"

namespace muster {

class RouteMonitor {
public:
    RouteMonitor(EventLoop& loop, NodeDriver& driver)
        : loop_(loop), driver_(driver), connections_(loop.io()) {}

    // Call once, before any other method. REQUIRES: the driver has a node.
    void start(const services::RoutingConfig& config);
    std::shared_ptr<const services::RoutingTable> table();
    bool is_ready();  // see RoutingView

    void tick(TimePoint now);
    TimePoint next_deadline() const;

private:
    EventLoop& loop_;
    NodeDriver& driver_;
    std::optional<services::RoutingView> view_;
    services::SocketChecks connections_;
    std::set<Bytes, std::less<>> members_in_use_;
};

}  // namespace muster
