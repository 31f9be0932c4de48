// Socket helpers: conversions of addresses and errors to and from Asio's types, and binding. This
// header includes Asio, so no header outside agent/platform/net may include it.
#pragma once

#include <asio/error.hpp>
#include <asio/ip/address.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/ip/udp.hpp>
#include <chrono>
#include <system_error>
#include <thread>

#include "swim/base/endpoint.h"

namespace muster::net {

// An address converted for a socket of one family. An IPv4 address is IPv4-mapped for an IPv6
// socket. `fits` is false for an IPv6 address on an IPv4 socket, and for an empty address.
struct SocketAddress {
    asio::ip::address address;
    bool fits = false;
};
SocketAddress to_socket(const Endpoint& endpoint, bool ipv6_socket);

// Returns the endpoint in its shortest form. A dual-stack socket reports IPv4 peers as IPv4-mapped
// addresses, which this function converts to plain IPv4.
Endpoint from_socket(const asio::ip::address& address, std::uint16_t port);

// Converts an Asio error so that it can be compared with std::errc, which Asio's own system
// category does not allow. End of file becomes connection_reset.
std::error_code from_asio(const std::error_code& error);

template <class AsioEndpoint>
Endpoint from_socket(const AsioEndpoint& endpoint) {
    return from_socket(endpoint.address(), endpoint.port());
}

// Binds `socket`, and retries for one second while the address is in use. If an agent is killed
// while it starts a hook, the child process holds its sockets until it closes them.
template <class Socket, class AsioEndpoint>
void bind_with_retry(Socket& socket, const AsioEndpoint& address, std::error_code& error) {
    constexpr std::chrono::milliseconds pause(20);
    int tries = 50;
    for (socket.bind(address, error); error == asio::error::address_in_use && tries > 0; --tries) {
        std::this_thread::sleep_for(pause);
        socket.bind(address, error);
    }
}

}  // namespace muster::net
