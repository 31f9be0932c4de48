#include "agent/features/services/target_limit.h"

#include <algorithm>

#include "agent/platform/format/escape.h"
#include "swim/base/integers.h"

namespace muster::services {

Result<IpNetwork> IpNetwork::parse(std::string_view text) {
    const Error invalid{"expected a network such as 10.0.0.0/8 or fd00::/8, got '" +
                        format::printable(text) + "'"};
    const std::size_t slash = text.find('/');
    const Result<Endpoint> parsed = Endpoint::parse(text.substr(0, slash), 0);
    if (!parsed || parsed->port() != 0)
        return invalid;
    const auto bits = static_cast<unsigned>(8 * parsed->plain().ip().size());
    IpNetwork network{parsed->plain(), bits};
    if (slash == std::string_view::npos)
        return network;
    const auto length = parse_integer<unsigned>(text.substr(slash + 1));
    if (!length || *length > bits)
        return invalid;
    network.prefix_length = *length;
    return network;
}

std::string IpNetwork::to_string() const {
    return address.ip_text() + "/" + std::to_string(prefix_length);
}

bool IpNetwork::contains(const Endpoint& target) const {
    const Endpoint plain = target.plain();
    if (plain.ip().size() != address.ip().size())
        return false;
    for (unsigned bit = 0; bit < prefix_length; ++bit) {
        const unsigned mask = 0x80U >> (bit % 8);
        if ((octet(plain.ip()[bit / 8]) & mask) != (octet(address.ip()[bit / 8]) & mask))
            return false;
    }
    return true;
}

bool TargetLimit::permits(const Endpoint& target, const std::vector<Endpoint>& own) const {
    // A connection to a wildcard address goes to loopback.
    return target.is_loopback() || target.is_wildcard() ||
           std::ranges::any_of(own, [&](const Endpoint& each) { return each.same_host(target); }) ||
           std::ranges::any_of(networks,
                               [&](const IpNetwork& each) { return each.contains(target); });
}

}  // namespace muster::services
