#include "agent/platform/net/udp.h"

#include <linux/sock_diag.h>
#include <sys/socket.h>

#include <array>
#include <asio/buffer.hpp>
#include <asio/io_context.hpp>
#include <asio/ip/udp.hpp>
#include <asio/ip/v6_only.hpp>
#include <chrono>

#include "agent/platform/net/error_text.h"
#include "agent/platform/net/sockets.h"

namespace muster::net {

using asio::ip::udp;

namespace {

// Holds any datagram (at most 65,507 bytes over IPv4). memberlist uses the same size.
constexpr std::size_t buffer_size = 65536;
// The maximum number of datagrams delivered before yielding to the event loop.
constexpr std::size_t max_batch_size = 64;
constexpr Duration burst_gap = std::chrono::milliseconds(1);  // a longer gap ends a burst
// The size that memberlist requests. The kernel caps it at net.core.rmem_max and wmem_max.
constexpr int socket_buffer = 2 * 1024 * 1024;

}  // namespace

struct Udp::Impl : std::enable_shared_from_this<Impl> {
    Impl(asio::io_context& loop, os::Clock& a_clock, Receive on_receive)
        : socket(loop),
          clock(a_clock),
          receive(std::move(on_receive)),

          buffer(std::make_unique_for_overwrite<char[]>(buffer_size)) {}

    void wait() {
        socket.async_wait(udp::socket::wait_read,
                          [self = shared_from_this()](const asio::error_code& error) {
                              if (error)
                                  return;
                              self->receive_batch(self->batch_limit());
                              self->wait();
                          });
    }

    // Outside a burst there is usually one datagram, and checking for a second would waste a system
    // call. If there is a second, the next wait completes at once.
    std::size_t batch_limit() const {
        return clock.now() - last_received > burst_gap ? 1 : max_batch_size;
    }

    void receive_batch(std::size_t max_datagrams) {
        for (std::size_t count = 0; count < max_datagrams && socket.is_open(); ++count) {
            udp::endpoint from;
            asio::error_code error;
            const std::size_t size =
                socket.receive_from(asio::buffer(buffer.get(), buffer_size), from, 0, error);
            if (error == asio::error::would_block)
                break;
            // Any other error is an ICMP error for an earlier send. The next call returns the next
            // datagram.
            if (error)
                continue;
            const TimePoint now = clock.now();
            ++counters.received;
            counters.received_bytes += size;
            receive(now, from_socket(from), BytesView(buffer.get(), size));
            last_received = now;
        }
    }

    udp::socket socket;
    os::Clock& clock;
    Receive receive;
    // Not zeroed, so its pages are not resident until a datagram needs them.
    std::unique_ptr<char[]> buffer;
    UdpCounters counters;
    TimePoint last_received;            // when the last datagram arrived
    std::uint64_t dropped_earlier = 0;  // by the sockets that were closed
    bool ipv6 = false;
};

Udp::Udp(asio::io_context& loop, os::Clock& clock, Receive receive)
    : impl_(std::make_shared<Impl>(loop, clock, std::move(receive))) {}

Udp::~Udp() {
    close();
}

Result<Endpoint> Udp::bind(const Endpoint& address) {
    udp::socket& socket = impl_->socket;
    impl_->ipv6 = !address.is_ipv4();
    const SocketAddress local = to_socket(address, impl_->ipv6);
    asio::error_code error;
    asio::error_code ignored;
    socket.open(impl_->ipv6 ? udp::v6() : udp::v4(), error);
    if (impl_->ipv6)
        socket.set_option(asio::ip::v6_only(!address.is_wildcard()), ignored);
    socket.set_option(udp::socket::receive_buffer_size(socket_buffer), ignored);
    socket.set_option(udp::socket::send_buffer_size(socket_buffer), ignored);
    if (!error)
        socket.non_blocking(true, error);
    if (!error)
        bind_with_retry(socket, udp::endpoint(local.address, address.port()), error);
    const udp::endpoint bound = error ? udp::endpoint() : socket.local_endpoint(error);
    if (!error)
        return from_socket(bound);
    socket.close(ignored);
    return Error{bind_error_text(address, from_asio(error))};
}

void Udp::start() {
    impl_->wait();
}

void Udp::drain(std::size_t max_datagrams) {
    impl_->receive_batch(max_datagrams);
}

void Udp::send(const Endpoint& to, BytesView datagram) {
    UdpCounters& counters = impl_->counters;
    const SocketAddress target = to_socket(to, impl_->ipv6);
    if (!target.fits) {
        ++counters.send_failed;
        counters.last_send_error = std::make_error_code(std::errc::address_family_not_supported);
        counters.last_send_error_to = to;
        return;
    }
    asio::error_code error;
    const udp::endpoint endpoint(target.address, to.port());
    impl_->socket.send_to(asio::buffer(datagram.data(), datagram.size()), endpoint, 0, error);
    if (error == asio::error::connection_refused) {
        // The error belongs to an earlier datagram that found no listener. Send this one again.
        error.clear();
        impl_->socket.send_to(asio::buffer(datagram.data(), datagram.size()), endpoint, 0, error);
    }
    if (!error) {
        ++counters.sent;
        counters.sent_bytes += datagram.size();
        return;
    }
    const bool full = error == asio::error::would_block || error == asio::error::no_buffer_space;
    ++(full ? counters.send_full : counters.send_failed);
    counters.last_send_error = from_asio(error);
    counters.last_send_error_to = to;
}

void Udp::close() {
    impl_->dropped_earlier = receive_queue().dropped;
    asio::error_code ignored;
    impl_->socket.close(ignored);
}

const UdpCounters& Udp::counters() const {
    return impl_->counters;
}

ReceiveQueue Udp::receive_queue() const {
    std::array<std::uint32_t, SK_MEMINFO_VARS> info{};
    socklen_t size = sizeof info;
    if (getsockopt(impl_->socket.native_handle(), SOL_SOCKET, SO_MEMINFO, info.data(), &size) != 0)
        return {.dropped = impl_->dropped_earlier};
    // The kernel doubles the size that it grants, to allow for its bookkeeping.
    return {socket_buffer, info[SK_MEMINFO_RCVBUF] / 2,
            impl_->dropped_earlier + info[SK_MEMINFO_DROPS]};
}

}  // namespace muster::net
