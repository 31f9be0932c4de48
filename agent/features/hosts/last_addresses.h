// The last address of each listed host. It outlasts the host's entry in the member list, because a
// listed host belongs to the cluster until it is evicted. Pure.
#pragma once

#include <map>

#include "swim/base/endpoint.h"

namespace muster::hosts {

using LastAddresses = std::map<Bytes, Endpoint, std::less<>>;

// Returns an empty string if there is no address.
Bytes encode_addresses(const LastAddresses& addresses);
// Skips what is malformed, because the addresses are only hints.
LastAddresses decode_addresses(BytesView saved);

}  // namespace muster::hosts
