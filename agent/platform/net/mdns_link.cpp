#include "agent/platform/net/mdns_link.h"

#include <net/if.h>
#include <netinet/in.h>

#include <algorithm>
#include <array>
#include <asio/io_context.hpp>
#include <asio/ip/multicast.hpp>
#include <cerrno>
#include <utility>

#include "agent/platform/net/sockets.h"

namespace muster::net {

namespace {

constexpr std::uint16_t mdns_port = 5353;
constexpr std::size_t max_mdns_message = 1500;

unsigned interface_index(const HostAddress& address) {
    return if_nametoindex(std::string(address.device()).c_str());
}

}  // namespace

std::vector<HostAddress> choose_mdns_links(std::vector<HostAddress> own, const Endpoint& bind,
                                           const Endpoint& advertised) {
    const auto is_wanted = [&](const HostAddress& address) {
        if (!bind.is_wildcard())
            return address.ip.same_host(bind) || (bind.is_loopback() && address.contains(bind));
        return !address.ip.is_loopback() && (address.ip.is_ipv4() || !bind.is_ipv4()) &&
               (address.kind <= HostAddress::Kind::Temporary || address.ip.same_host(advertised));
    };
    std::ranges::stable_sort(own, [&](const HostAddress& a, const HostAddress& b) {
        return std::pair(!a.ip.same_host(advertised), a.kind) <
               std::pair(!b.ip.same_host(advertised), b.kind);
    });
    std::vector<HostAddress> links;
    for (const HostAddress& address : own) {
        const bool is_new = std::ranges::none_of(links, [&](const HostAddress& link) {
            return link.device() == address.device() && link.ip.is_ipv4() == address.ip.is_ipv4();
        });
        if (is_new && address.has_carrier && is_wanted(address) && links.size() < max_mdns_links)
            links.push_back(address);
    }
    return links;
}

struct MdnsLink::Impl : std::enable_shared_from_this<Impl> {
    using Socket = asio::ip::udp::socket;

    Impl(asio::io_context& loop, const HostAddress& own, Receive callback)
        : address(own), receive(std::move(callback)), listener(loop), querier(loop) {}

    asio::ip::udp::endpoint group() const {
        if (address.ip.is_ipv4())
            return {asio::ip::make_address_v4("224.0.0.251"), mdns_port};
        return {asio::ip::address_v6(asio::ip::make_address_v6("ff02::fb").to_bytes(), index),
                mdns_port};
    }

    Result<void> send(Socket& socket, BytesView message);
    Socket open(bool is_listener);
    void wait(Socket& socket);
    void read(Socket& socket);

    const HostAddress address;
    const unsigned index = interface_index(address);
    const Receive receive;
    Socket listener;
    Socket querier;
};

Result<void> MdnsLink::Impl::send(Socket& socket, BytesView message) {
    const bool is_listener = &socket == &listener;
    try {
        if (!socket.is_open()) {
            socket = open(is_listener);
            wait(socket);
        }
        socket.send_to(asio::buffer(message.data(), message.size()), group());
    } catch (const std::system_error& error) {
        return Error{(is_listener ? "cannot use UDP port 5353 on " : "cannot send a query on ") +
                     address.interface + ": " + error.code().message()};
    }
    return {};
}

// Throws std::system_error.
MdnsLink::Impl::Socket MdnsLink::Impl::open(bool is_listener) {
    namespace multicast = asio::ip::multicast;
    Socket socket(listener.get_executor(), group().protocol());
    const auto set_option = [&socket](int level, int name, int value) {
        if (::setsockopt(socket.native_handle(), level, name, &value, sizeof value) != 0)
            throw std::system_error(errno, std::generic_category());
    };
    const asio::ip::address own = to_socket(address.ip, !address.ip.is_ipv4()).address;
    socket.non_blocking(true);
    socket.set_option(multicast::hops(255));  // RFC 6762 section 11
    socket.set_option(own.is_v4() ? multicast::outbound_interface(own.to_v4())
                                  : multicast::outbound_interface(index));
    if (!is_listener) {
        socket.bind({own, 0});
        return socket;
    }
    // Other responders set one of these two or both.
    set_option(SOL_SOCKET, SO_REUSEADDR, 1);
    set_option(SOL_SOCKET, SO_REUSEPORT, 1);
    if (own.is_v4())  // receive only from this interface; in IPv6, the group's scope does that
        set_option(IPPROTO_IP, IP_MULTICAST_ALL, 0);
    socket.bind(group());
    socket.set_option(own.is_v4() ? multicast::join_group(group().address().to_v4(), own.to_v4())
                                  : multicast::join_group(group().address().to_v6(), index));
    return socket;
}

// Each handler reads one datagram, so that a flood cannot delay a probe. Peeking completes at once
// if more are waiting.
void MdnsLink::Impl::wait(Socket& socket) {
    socket.async_receive(asio::mutable_buffer(), Socket::message_peek,
                         [self = shared_from_this(), &socket](const std::error_code&, std::size_t) {
                             if (!socket.is_open())
                                 return;
                             self->read(socket);
                             self->wait(socket);
                         });
}

void MdnsLink::Impl::read(Socket& socket) {
    std::array<char, max_mdns_message> bytes{};
    asio::ip::udp::endpoint from;
    std::error_code error;
    const std::size_t size = socket.receive_from(asio::buffer(bytes), from, 0, error);
    // Unlike the group, the querier's port can be reached through a router.
    if (error || (&socket == &querier && !address.contains(from_socket(from))))
        return;
    const Bytes response = receive({bytes.data(), size});
    if (!response.empty() && &socket == &listener)
        socket.send_to(asio::buffer(response), from, 0, error);
}

MdnsLink::MdnsLink(asio::io_context& loop, const HostAddress& address, Receive receive)
    : impl_(std::make_shared<Impl>(loop, address, std::move(receive))) {}

MdnsLink::~MdnsLink() {
    std::error_code ignored;
    impl_->listener.close(ignored);
    impl_->querier.close(ignored);
}

const HostAddress& MdnsLink::address() const {
    return impl_->address;
}

bool MdnsLink::serves(const HostAddress& address) const {
    return address.ip == impl_->address.ip && interface_index(address) == impl_->index;
}

Result<void> MdnsLink::announce(BytesView message) {
    return impl_->send(impl_->listener, message);
}

Result<void> MdnsLink::query(BytesView message) {
    return impl_->send(impl_->querier, message);
}

}  // namespace muster::net
