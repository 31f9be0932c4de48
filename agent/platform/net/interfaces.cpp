#include "agent/platform/net/interfaces.h"
#include "agent/platform/os/socket.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cstring>

#include "agent/platform/os/descriptor.h"

namespace muster::net {

std::optional<Endpoint> from_sockaddr(const sockaddr* address) {
    if (address == nullptr || (address->sa_family != AF_INET && address->sa_family != AF_INET6))
        return std::nullopt;
    sockaddr_storage copy{};
    std::memcpy(&copy, address,
                address->sa_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6));
    if (copy.ss_family == AF_INET6 &&
        IN6_IS_ADDR_LINKLOCAL(&reinterpret_cast<const sockaddr_in6&>(copy).sin6_addr)) {
        return std::nullopt;  // unusable without an interface name
    }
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

// Copies a netlink structure from the start of `bytes`. Missing bytes are zero.
template <class T>
T read_netlink(BytesView bytes) {
    T value{};
    bytes.copy(reinterpret_cast<char*>(&value), sizeof value);
    return value;
}

// Removes a netlink message or attribute of `size` bytes from `rest`, and returns its payload.
BytesView take_netlink(BytesView& rest, std::size_t size, std::size_t header_size) {
    size = std::max(size, header_size);
    const BytesView payload = rest.substr(std::min(header_size, rest.size()), size - header_size);
    rest.remove_prefix(std::min((size + 3) / 4 * 4, rest.size()));
    return payload;
}

void apply_address_message(BytesView message, std::vector<HostAddress>& addresses) {
    const auto info = read_netlink<ifaddrmsg>(message);
    take_netlink(message, sizeof info, sizeof info);
    BytesView ip;
    BytesView label;  // only IPv4 addresses have one
    while (!message.empty()) {
        const auto attribute = read_netlink<rtattr>(message);
        const BytesView value = take_netlink(message, attribute.rta_len, sizeof attribute);
        // On a point-to-point link, IFA_ADDRESS is the other end.
        if (attribute.rta_type == IFA_LOCAL || (attribute.rta_type == IFA_ADDRESS && ip.empty()))
            ip = value;
        else if (attribute.rta_type == IFA_LABEL)
            label = value.substr(0, value.find('\0'));
    }
    const auto address = std::ranges::find_if(addresses, [&](const HostAddress& each) {
        return each.ip.ip() == ip && (label.empty() || each.interface == label);
    });
    if (address == addresses.end() || address->ip.is_loopback())
        return;
    // The same bits have other meanings in IPv4.
    const unsigned flags = info.ifa_family == AF_INET6 ? info.ifa_flags : 0U;
    // An address is unusable until duplicate address detection ends, unless it is optimistic.
    address->is_tentative = (flags & (IFA_F_TENTATIVE | IFA_F_OPTIMISTIC)) == IFA_F_TENTATIVE;
    if ((flags & IFA_F_DADFAILED) != 0)
        addresses.erase(address);
    else if (info.ifa_scope >= RT_SCOPE_HOST)
        address->kind = HostAddress::Kind::HostLocal;
    else if (info.ifa_scope == RT_SCOPE_LINK)
        address->kind = HostAddress::Kind::LinkLocal;
    else if ((flags & (IFA_F_TEMPORARY | IFA_F_DEPRECATED)) != 0)
        address->kind = HostAddress::Kind::Temporary;
}

// getifaddrs() omits the scopes and flags of addresses. The kernel queues each part of its response
// before the previous call returns, so the socket need not block.
void apply_scopes_and_flags(std::vector<HostAddress>& addresses) {
    const os::Descriptor kernel(
        socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE));
    struct Request {
        nlmsghdr header;
        ifaddrmsg body;
    };
    const Request request{{sizeof(Request), RTM_GETADDR, NLM_F_REQUEST | NLM_F_DUMP, 0, 0}, {}};
    if (!kernel || ::send(kernel.get(), &request, sizeof request, 0) < 0)
        return;
    Bytes buffer(8192, '\0');
    for (ssize_t size = 0; (size = ::recv(kernel.get(), buffer.data(), buffer.size(), 0)) > 0;) {
        for (BytesView rest(buffer.data(), static_cast<std::size_t>(size)); !rest.empty();) {
            const auto header = read_netlink<nlmsghdr>(rest);
            const BytesView message = take_netlink(rest, header.nlmsg_len, sizeof header);
            if (header.nlmsg_type == RTM_NEWADDR)
                apply_address_message(message, addresses);
        }
    }
}

}  // namespace

std::optional<Endpoint> source_toward(const Endpoint& target) {
    const Endpoint plain = target.plain();
    if (plain.ip().empty())
        return std::nullopt;
    sockaddr_storage to{};
    const socklen_t size =
        os::to_sockaddr(plain.port() != 0 ? plain : plain.with_port(dummy_port), to);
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

std::vector<HostAddress> host_addresses(const Endpoint& in_use) {
    std::vector<HostAddress> addresses = list_addresses();
    apply_scopes_and_flags(addresses);
    // Without a carrier, an address stays tentative indefinitely.
    std::erase_if(addresses, [&](const HostAddress& each) {
        return each.is_tentative && !(each.has_carrier && each.ip.same_host(in_use));
    });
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
