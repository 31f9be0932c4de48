// Serves Consul's discovery API on the HTTP thread, as a client of the agent's local API.
#pragma once

#include <cstddef>

#include "agent/consul/config.h"
#include "agent/http/site.h"

namespace muster::consul {

inline constexpr std::size_t read_connections = 2;

// Opens the listening socket. The caller must add `read_connections` read-only API connections.
Result<http::Site> open_site(const Config& config);

}  // namespace muster::consul
