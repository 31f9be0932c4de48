#include "agent/platform/os/socket.h"

#include <netinet/in.h>

#include <cstring>

namespace muster::os {

socklen_t to_sockaddr(const Endpoint& endpoint, sockaddr_storage& address) {
    address = {};
    if (endpoint.ip().size() == sizeof(in_addr)) {
        auto& v4 = reinterpret_cast<sockaddr_in&>(address);
        v4.sin_family = AF_INET;
        v4.sin_port = htons(endpoint.port());
        std::memcpy(&v4.sin_addr, endpoint.ip().data(), endpoint.ip().size());
        return sizeof v4;
    }
    auto& v6 = reinterpret_cast<sockaddr_in6&>(address);
    v6.sin6_family = AF_INET6;
    v6.sin6_port = htons(endpoint.port());
    std::memcpy(&v6.sin6_addr, endpoint.ip().data(), endpoint.ip().size());
    return sizeof v6;
}

Descriptor open_server_socket(const Endpoint& endpoint, int type) {
    sockaddr_storage address{};
    const socklen_t size = to_sockaddr(endpoint, address);
    Descriptor fd(::socket(address.ss_family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    // [::] serves IPv4 too, whatever net.ipv6.bindv6only says.
    if (const int zero = 0; fd && address.ss_family == AF_INET6)
        ::setsockopt(fd.get(), IPPROTO_IPV6, IPV6_V6ONLY, &zero, sizeof zero);
    // With SO_REUSEADDR on a datagram socket, a second process could bind the same port.
    const bool is_stream = type == SOCK_STREAM;
    const int reuse = is_stream ? 1 : 0;
    if (!fd || ::setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof reuse) != 0 ||
        ::bind(fd.get(), reinterpret_cast<const sockaddr*>(&address), size) != 0 ||
        (is_stream && ::listen(fd.get(), SOMAXCONN) != 0)) {
        const int error = errno;
        fd.close();
        errno = error;
    }
    return fd;
}

Endpoint local_endpoint(int socket) {
    sockaddr_storage address{};
    socklen_t size = sizeof address;
    ::getsockname(socket, reinterpret_cast<sockaddr*>(&address), &size);
    return to_endpoint(address);
}

Endpoint to_endpoint(const sockaddr_storage& address) {
    const auto make = [](const auto& ip, in_port_t port) {
        return *Endpoint::from_bytes({reinterpret_cast<const char*>(&ip), sizeof ip}, ntohs(port));
    };
    if (address.ss_family == AF_INET) {
        const auto& v4 = reinterpret_cast<const sockaddr_in&>(address);
        return make(v4.sin_addr, v4.sin_port);
    }
    if (address.ss_family == AF_INET6) {
        const auto& v6 = reinterpret_cast<const sockaddr_in6&>(address);
        return make(v6.sin6_addr, v6.sin6_port);
    }
    return {};
}

}  // namespace muster::os
