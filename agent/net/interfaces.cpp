#include "agent/net/interfaces.h"
#include "agent/os/socket.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <linux/if_addr.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <bit>
#include <charconv>
#include <cstring>
#include <fstream>
#include <string>

namespace muster::net {

std::optional<Endpoint> from_sockaddr(const sockaddr* address) {
    if (address == nullptr || (address->sa_family != AF_INET && address->sa_family != AF_INET6))
        return std::nullopt;
    sockaddr_storage copy{};
    std::memcpy(&copy, address, address->sa_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6));
    if (copy.ss_family == AF_INET6 && IN6_IS_ADDR_LINKLOCAL(&reinterpret_cast<const sockaddr_in6&>(copy).sin6_addr))
        return std::nullopt;  // unusable without an interface name
    return os::to_endpoint(copy).with_port(0).plain();
}

namespace {

// connect() needs a port. Nothing is ever sent to it.
constexpr std::uint16_t dummy_port = 9;

unsigned prefix_length(const sockaddr* netmask) {
    const Endpoint mask = from_sockaddr(netmask).value_or(Endpoint());
    int bits = 0;
    for (const char byte : mask.ip())
        bits += std::popcount(static_cast<unsigned char>(byte));
    return static_cast<unsigned>(bits);
}

std::vector<HostAddress> list_addresses() {
    std::vector<HostAddress> addresses;
    ifaddrs* all = nullptr;
    if (getifaddrs(&all) != 0)
        return addresses;
    for (const ifaddrs* at = all; at != nullptr; at = at->ifa_next) {
        const std::optional<Endpoint> ip = from_sockaddr(at->ifa_addr);
        if (ip && (at->ifa_flags & IFF_UP) != 0) {
            addresses.push_back({*ip, at->ifa_name, prefix_length(at->ifa_netmask),
                                 (at->ifa_flags & IFF_RUNNING) != 0});
        }
    }
    freeifaddrs(all);
    return addresses;
}

// getifaddrs() omits the flags of IPv6 addresses. Each line of if_inet6 has the address, the
// interface's index, the prefix length, the scope and the flags, all in hex, and then the name.
void apply_ipv6_flags(std::vector<HostAddress>& addresses) {
    std::ifstream file("/proc/self/net/if_inet6");
    std::string digits;
    std::string skipped;
    unsigned flags = 0;
    while (file >> digits >> skipped >> skipped >> skipped >> std::hex >> flags >> skipped) {
        Bytes ip;
        for (std::size_t i = 0; i + 2 <= digits.size(); i += 2) {
            unsigned byte = 0;
            std::from_chars(digits.data() + i, digits.data() + i + 2, byte, 16);
            ip += static_cast<char>(byte);
        }
        const auto matches = [&](const HostAddress& address) { return address.ip.ip() == ip; };
        if ((flags & IFA_F_DADFAILED) != 0)
            std::erase_if(addresses, matches);
        for (HostAddress& address : addresses)
            if ((flags & (IFA_F_TEMPORARY | IFA_F_DEPRECATED)) != 0 && matches(address))
                address.kind = HostAddress::Kind::Temporary;
    }
}

}  // namespace

std::optional<Endpoint> source_toward(const Endpoint& target) {
    const Endpoint plain = target.plain();
    if (plain.ip().empty())
        return std::nullopt;
    sockaddr_storage to{};
    const socklen_t size = os::to_sockaddr(plain.port() != 0 ? plain : plain.with_port(dummy_port), to);
    const int fd = socket(to.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return std::nullopt;
    std::optional<Endpoint> source;
    if (connect(fd, reinterpret_cast<const sockaddr*>(&to), size) == 0) {
        sockaddr_storage from{};
        socklen_t from_size = sizeof from;
        if (getsockname(fd, reinterpret_cast<sockaddr*>(&from), &from_size) == 0)
            source = from_sockaddr(reinterpret_cast<const sockaddr*>(&from));
    }
    close(fd);
    return source;
}

// The targets are in TEST-NET-3 (RFC 5737) and the IPv6 documentation prefix (RFC 3849). No network
// uses these ranges, so only a default route matches them.
std::optional<Endpoint> default_source_ipv4() {
    return source_toward(*Endpoint::from_bytes(BytesView("\xcb\x00\x71\x01", 4), dummy_port));
}

std::optional<Endpoint> default_source_ipv6() {
    return source_toward(*Endpoint::from_bytes(
        BytesView("\x20\x01\x0d\xb8\0\0\0\0\0\0\0\0\0\0\0\1", 16), dummy_port));
}

std::vector<Endpoint> own_addresses() {
    std::vector<Endpoint> addresses;
    for (const HostAddress& address : list_addresses())
        addresses.push_back(address.ip);
    return addresses;
}

std::vector<HostAddress> host_addresses() {
    std::vector<HostAddress> addresses = list_addresses();
    apply_ipv6_flags(addresses);
    classify(addresses);
    return addresses;
}

bool has_ipv6() {
    const int fd = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd >= 0)
        close(fd);
    return fd >= 0;
}

}  // namespace muster::net
