// The settings of RoutingView (docs/internals/routing.md).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace muster::services {

struct RoutingConfig {
    bool connection_tests = true;
    // MariaDB and MySQL block a host that opens many connections without logging in.
    std::vector<std::uint16_t> untested_ports = {3306};
    std::string prefer_tag = {};  // empty: no member is preferred
    bool lists_members = false;   // fills RoutingTable::members
};

}  // namespace muster::services
