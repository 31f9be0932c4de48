// The rule for the address that an agent with the `interface` setting binds. Performs no I/O.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "agent/platform/net/host_address.h"

namespace muster::net {

struct InterfaceBinding {
    std::string name;  // of a device or an alias
    bool prefer_ipv4 = true;
    HostAddress bound;
    // The address that `bound` has replaced. The agent returns to it when it is back.
    std::optional<HostAddress> lost = {};
    // The addresses that the host had beside the agent's own. One of them can replace it, but may
    // be a virtual IP address, so the agent never returns to it.
    std::vector<HostAddress> others = {};

    // Updates `others`. Call whenever the host's addresses may have changed.
    void observe(std::span<const HostAddress> own);
    // Records that the sockets have moved to `next`.
    void move_to(const HostAddress& next);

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
