#include "agent/platform/net/interface_binding.h"

#include <algorithm>

namespace muster::net {

std::optional<HostAddress> InterfaceBinding::best(std::span<const HostAddress> own) const {
    std::optional<HostAddress> found;
    for (const HostAddress& address : own)
        if (address.is_on(name) && (!found || is_better(address, *found, prefer_ipv4)))
            found = address;
    return found;
}

std::optional<HostAddress> InterfaceBinding::replacement(std::span<const HostAddress> own,
                                                         std::span<const Endpoint> peers,
                                                         bool has_contact) const {
    std::optional<HostAddress> next = best(own);
    if (!next || next->ip == bound.ip)
        return std::nullopt;
    next->has_carrier = bound.has_carrier;  // the addresses of one interface share its carrier
    if (!is_better(*next, bound, prefer_ipv4))
        return std::nullopt;
    const bool is_ipv4 = next->ip.is_ipv4();
    if (is_ipv4 == bound.ip.is_ipv4() || peers.empty())
        return has_contact ? std::nullopt : next;
    const auto needs_family = [is_ipv4](const Endpoint& peer) { return peer.is_ipv4() == is_ipv4; };
    return std::any_of(peers.begin(), peers.end(), needs_family) ? next : std::nullopt;
}

}  // namespace muster::net
