// Renders the instances of one service as a block of a proxy's configuration. Pure.
//
// Any member can announce an instance, so the output contains no text from the cluster. Addresses
// and numbers are formatted from their parsed values, and member names and tags are left out.
//
// Servers are sorted by address and port, and each endpoint appears once. Unhealthy instances are
// listed but disabled, and backups are marked. A service without instances gets a disabled
// placeholder, because nginx rejects an empty block.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "agent/frontends/api/protocol/services.h"

namespace muster::cli {

// Return an `upstream` block and a `backend` section, named after the service.
// REQUIRES: `service` is a valid service name, and each instance passes its validate().
std::string nginx_upstream(std::string_view service, std::span<const api::InstanceInfo> instances);
std::string haproxy_backend(std::string_view service, std::span<const api::InstanceInfo> instances);
// Returns only the `server` lines, for an `include` inside the user's own `upstream` block.
std::string nginx_servers(std::span<const api::InstanceInfo> instances);

}  // namespace muster::cli
