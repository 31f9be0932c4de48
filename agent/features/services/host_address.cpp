#include "agent/features/services/host_address.h"

#include <algorithm>

namespace muster::services {

const Endpoint& unresolved_address() {
    static const Endpoint address = *Endpoint::parse("192.0.0.8", 0);
    return address;
}

Endpoint choose_address(const std::vector<Endpoint>& found, const Endpoint& current,
                        const Endpoint& member) {
    const auto is_current = [&current](const Endpoint& each) { return each.same_host(current); };
    if (found.empty() || std::ranges::any_of(found, is_current))
        return current;
    // Debian gives the host's own name the address 127.0.1.1.
    const auto is_member = [&member](const Endpoint& each) {
        return each.is_loopback() || each.is_wildcard() || each.same_host(member);
    };
    return std::ranges::any_of(found, is_member) ? Endpoint() : found.front().plain().with_port(0);
}

}  // namespace muster::services
