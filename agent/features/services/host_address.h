// What an instance is announced with if it has no port, or a host name in place of an address
// (docs/internals/services.md, "Placeholders"). Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "swim/base/endpoint.h"

namespace muster::services {

// Stands for "no port". A member's section is invalid if it has the port 0.
inline constexpr std::uint16_t placeholder_port = 1;

// Returns the address of an instance whose host name has never resolved. It is the dummy address of
// RFC 7600, which no host has.
const Endpoint& unresolved_address();
inline bool is_unresolved(const Endpoint& address) {
    return address.same_host(unresolved_address());
}

// Returns the address for an instance whose host name has the addresses `found`. It keeps `current`
// if it can. It is unspecified if the name refers to this member, whose address is `member`.
Endpoint choose_address(const std::vector<Endpoint>& found, const Endpoint& current,
                        const Endpoint& member);

}  // namespace muster::services
