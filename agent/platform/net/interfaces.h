// Queries the kernel for this host's addresses and routes. Sends no packets.
//
// Thread safety: these functions may be called from any thread.
#pragma once

#include <optional>
#include <vector>

#include "agent/platform/net/host_address.h"
#include "swim/base/endpoint.h"

struct sockaddr;

namespace muster::net {

// Returns the source address (with port 0) that this host would use to reach `target`, or nullopt
// if there is no route. It connects a UDP socket to find out, which sends nothing.
std::optional<Endpoint> source_toward(const Endpoint& target);

// Return the source address of the default route, or nullopt if there is none.
std::optional<Endpoint> default_source_ipv4();
std::optional<Endpoint> default_source_ipv6();

// Returns the addresses (with port 0) of all interfaces that are up, except IPv6 link-local ones.
std::vector<Endpoint> own_addresses();
// Returns the same addresses with their interfaces and kinds, except tentative and duplicate ones.
// `in_use` is included while duplicate address detection runs, because it is about to return.
std::vector<HostAddress> host_addresses(const Endpoint& in_use = {});

// Returns false if the kernel has no IPv6, or this process may not use it.
bool has_ipv6();

// Returns the IP of `address` with port 0, or nullopt if it is null, IPv6 link-local or not IP.
std::optional<Endpoint> from_sockaddr(const sockaddr* address);

}  // namespace muster::net
