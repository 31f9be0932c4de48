#include "agent/frontends/dns/server/udp_listener.h"

#include <event2/event.h>
#include <netinet/in.h>

#include <array>
#include <utility>

#include "agent/platform/os/socket.h"

namespace muster::dns {

// Where a query came from and which local address it was sent to. Clients ignore a response from
// any other address, which the kernel might choose for a socket on a wildcard address.
struct UdpListener::Route {
    sockaddr_storage peer{};
    socklen_t peer_size = sizeof peer;
    alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(in6_pktinfo))> control{};
    std::size_t control_size = sizeof control;

    msghdr header(iovec& data) {
        msghdr message{};
        message.msg_name = &peer;
        message.msg_namelen = peer_size;
        message.msg_iov = &data;
        message.msg_iovlen = 1;
        message.msg_control = control.data();
        message.msg_controllen = control_size;
        return message;
    }
};

UdpListener::UdpListener(os::Descriptor socket, Handler handler)
    : socket_(std::move(socket)), handler_(std::move(handler)), readable_(nullptr, &event_free) {}

bool UdpListener::start(event_base* base) {
    if (const Endpoint local = os::local_endpoint(socket_.get()); local.is_wildcard()) {
        const int on = 1;
        const bool is_ipv4 = local.ip().size() == sizeof(in_addr);
        if (::setsockopt(socket_.get(), is_ipv4 ? IPPROTO_IP : IPPROTO_IPV6,
                         is_ipv4 ? IP_PKTINFO : IPV6_RECVPKTINFO, &on, sizeof on) != 0) {
            return false;
        }
    }
    readable_.reset(event_new(
        base, socket_.get(), EV_READ | EV_PERSIST,
        [](evutil_socket_t, std::int16_t, void* self) {
            static_cast<UdpListener*>(self)->on_readable();
        },
        this));
    return readable_ && event_add(readable_.get(), nullptr) == 0;
}

// The limit keeps a flood from starving the event loop's other clients.
void UdpListener::on_readable() {
    constexpr int max_batch = 32;
    for (int received = 0; received < max_batch && receive();)
        ++received;
}

// Returns false if no datagram was waiting.
bool UdpListener::receive() {
    std::array<char, max_query_size> buffer{};
    iovec data{buffer.data(), buffer.size()};
    Route route;
    msghdr message = route.header(data);
    const ssize_t size = ::recvmsg(socket_.get(), &message, 0);
    if (size < 0)
        return false;
    route.peer_size = message.msg_namelen;
    route.control_size = message.msg_controllen;
    handler_(Bytes(buffer.data(), static_cast<std::size_t>(size)),
             os::to_endpoint(route.peer).is_loopback() ? Transport::LoopbackUdp : Transport::Udp,
             [this, route](Bytes response) mutable {
                 if (!response.empty())
                     send(route, std::move(response));
             });
    return true;
}

void UdpListener::send(Route& route, Bytes response) const {
    iovec data{response.data(), response.size()};
    msghdr message = route.header(data);
    // Keep the source address, but let the routing table choose the interface.
    if (cmsghdr* const control = CMSG_FIRSTHDR(&message)) {
        if (control->cmsg_level == IPPROTO_IP)
            reinterpret_cast<in_pktinfo*>(CMSG_DATA(control))->ipi_ifindex = 0;
        else
            reinterpret_cast<in6_pktinfo*>(CMSG_DATA(control))->ipi6_ifindex = 0;
    }
    // A failure is like a lost datagram: the client retries.
    ::sendmsg(socket_.get(), &message, 0);
}

}  // namespace muster::dns
