// The rule for the address that an agent with the `interface` setting binds. Performs no I/O.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "agent/platform/net/host_address.h"

namespace muster::net {

struct InterfaceBinding {
    std::string name;  // of a device or an alias
    bool prefer_ipv4 = true;
    HostAddress bound;

    // Returns the interface's most suitable address among the host's, or nullopt if it has none.
    std::optional<HostAddress> best(std::span<const HostAddress> own) const;
    // Returns the address to bind instead of `bound`, or nullopt to stay. A booting host may get
    // its best address last. The agent takes it unless that would disturb a working cluster.
    // The agent also replaces an address that is gone, but not a deprecated one: its sockets have
    // only one address, so members that moved together would lose each other.
    // `peers` are the known members or seeds, and `has_contact` is true if any peer has sent a
    // message.
    std::optional<HostAddress> replacement(std::span<const HostAddress> own,
                                           std::span<const Endpoint> peers, bool has_contact) const;
};

}  // namespace muster::net
