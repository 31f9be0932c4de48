// Turns the host names, the interface and the :PORT forms of a configuration into IP addresses.
//
// This runs once at startup and not when the configuration is loaded, because --validate must work
// on another host, and a reload must not wait for a name server.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "agent/platform/net/host_address.h"
#include "daemon/config/daemon_config.h"

namespace muster {

// What resolve_addresses() needs to know about the host. Tests substitute their own.
struct HostNetwork {
    std::vector<net::HostAddress> addresses;
    bool has_ipv6 = true;  // the kernel can create IPv6 sockets
    std::function<Result<std::vector<Endpoint>>(const std::string&)> look_up;
};

HostNetwork this_host_network();

// Fills in the addresses that `config` only names, and appends warnings to config.notes. May
// block. An error may be transient: the name server or the interface may not be up yet.
Result<void> resolve_addresses(DaemonConfig& config, const HostNetwork& host);

}  // namespace muster
