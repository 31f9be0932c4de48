// Serves Consul's discovery API on the HTTP thread, as a client of the agent's local API.
#pragma once

#include <cstddef>

#include "agent/frontends/consul/config.h"
#include "agent/frontends/http/site.h"
#include "agent/frontends/registry/config.h"

namespace muster::consul {

inline constexpr std::size_t read_connections = 2;
inline constexpr std::size_t write_connections = 3;
inline constexpr std::size_t kv_connections = 2;

// Opens the listening socket. The caller must add `read_connections` read-only API connections,
// and then, if `writes` are enabled, `write_connections` that may register. If `config.kv` is
// set, `kv_connections` follow, of which the last may make changes.
Result<http::Site> open_site(const Config& config, const registry::Config& writes);

}  // namespace muster::consul
