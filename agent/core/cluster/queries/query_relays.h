// Relays query responses through other members (docs/protocol/serf.md section 8.5). Pure.
// Randomness is used only to choose the relays.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "agent/core/cluster/membership/members.h"
#include "agent/core/cluster/output.h"
#include "agent/core/cluster/wire/query_messages.h"
#include "swim/base/random.h"

namespace muster::cluster {

// The lowest advertised protocol_max that supports relaying.
inline constexpr std::uint8_t version_with_relay = 5;

// Returns up to `count` distinct live members, other than `self`, that support relaying. Returns
// none if fewer than count + 1 members of any status are known.
std::vector<Endpoint> choose_relays(const Members& members, BytesView self, std::size_t count,
                                    Random& random);

// Returns the packet to forward for a relay message, or nullopt if the address is invalid or the
// inner message is empty or too large for a packet.
std::optional<Direct> unwrap_relay(const Relay& relay);

}  // namespace muster::cluster
