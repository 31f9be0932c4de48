#include "agent/net/interfaces.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstring>

namespace muster::net {

namespace {

std::optional<Endpoint> from_sockaddr(const sockaddr* address) {
    if (address == nullptr)
        return std::nullopt;
    const auto endpoint = [](const void* ip, std::size_t size) {
        return Endpoint::from_bytes({static_cast<const char*>(ip), size}, 0);
    };
    if (address->sa_family == AF_INET) {
        sockaddr_in v4{};
        std::memcpy(&v4, address, sizeof v4);
        return endpoint(&v4.sin_addr, 4);
    }
    if (address->sa_family == AF_INET6) {
        sockaddr_in6 v6{};
        std::memcpy(&v6, address, sizeof v6);
        if (IN6_IS_ADDR_LINKLOCAL(&v6.sin6_addr))
            return std::nullopt;  // unusable without an interface name
        return endpoint(&v6.sin6_addr, 16);
    }
    return std::nullopt;
}

// connect() needs a port. Nothing is ever sent to it.
constexpr std::uint16_t dummy_port = 9;

}  // namespace

std::optional<Endpoint> source_toward(const Endpoint& target) {
    const Endpoint plain = target.plain();
    sockaddr_storage to{};
    socklen_t size = 0;
    const std::uint16_t port = htons(plain.port() != 0 ? plain.port() : dummy_port);
    if (plain.ip().size() == 4) {
        sockaddr_in v4{};
        v4.sin_family = AF_INET;
        v4.sin_port = port;
        std::memcpy(&v4.sin_addr, plain.ip().data(), 4);
        std::memcpy(&to, &v4, size = sizeof v4);
    } else if (plain.ip().size() == 16) {
        sockaddr_in6 v6{};
        v6.sin6_family = AF_INET6;
        v6.sin6_port = port;
        std::memcpy(&v6.sin6_addr, plain.ip().data(), 16);
        std::memcpy(&to, &v6, size = sizeof v6);
    } else {
        return std::nullopt;
    }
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
    ifaddrs* all = nullptr;
    if (getifaddrs(&all) != 0)
        return addresses;
    for (const ifaddrs* at = all; at != nullptr; at = at->ifa_next) {
        if ((at->ifa_flags & IFF_UP) == 0)
            continue;
        if (const std::optional<Endpoint> address = from_sockaddr(at->ifa_addr))
            addresses.push_back(*address);
    }
    freeifaddrs(all);
    return addresses;
}

}  // namespace muster::net
