// Writes the responses to the Consul API's reads about this agent and its own instances. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "agent/features/services/routing_table.h"
#include "agent/frontends/api/protocol/services.h"
#include "agent/frontends/consul/query.h"

namespace muster::consul {

// The version of Consul that the agent reports. Nomad places no job with a service on an older one.
inline constexpr std::string_view reported_version = "1.8.0";

// REQUIRES: `route` has no index and is not local. `self` is one of `members`.
std::string render_agent(Route route, const services::RoutingTable::Member& self,
                         const std::vector<services::RoutingTable::Member>& members,
                         std::string_view datacenter);
// `local` is the Local form of `services`. REQUIRES: is_local(query.selection.route)
http::Response local_response(const Query& query, const services::RoutingTable::Member& self,
                              const std::vector<api::InstanceInfo>& local);

}  // namespace muster::consul
