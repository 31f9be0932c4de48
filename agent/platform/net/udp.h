// Udp is the agent's UDP socket. It only moves datagrams. The node interprets them and decides what
// to send.
//
// Sending never blocks. A datagram that the kernel does not accept at once is counted and dropped,
// like one lost in the network. Datagrams are received in bounded batches, into one reused buffer.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <system_error>

#include "agent/platform/net/asio_fwd.h"
#include "agent/platform/os/clock.h"
#include "swim/base/bytes.h"
#include "swim/base/endpoint.h"
#include "swim/base/result.h"

namespace muster::net {

struct UdpCounters {
    std::uint64_t received = 0, received_bytes = 0;
    std::uint64_t sent = 0, sent_bytes = 0;
    std::uint64_t send_full = 0;    // the kernel's buffer was full
    std::uint64_t send_failed = 0;  // any other error, such as no route or too large
    // The most recent failure of either kind.
    std::error_code last_send_error;
    Endpoint last_send_error_to;
};

// The state of the socket's queue in the kernel. Sizes are in the units of net.core.rmem_max.
struct ReceiveQueue {
    std::uint64_t requested_bytes = 0;
    std::uint64_t granted_bytes = 0;
    std::uint64_t dropped = 0;  // datagrams that the kernel discarded since the first bind()
};

class Udp {
public:
    // Called for each datagram. `now` is read after the datagram was received. `from` is in its
    // shortest form. The bytes are valid only during the call. The callback may send, but must not
    // destroy this object.
    using Receive = std::function<void(TimePoint now, const Endpoint& from, BytesView datagram)>;

    Udp(asio::io_context& loop, os::Clock& clock, Receive receive);
    ~Udp();

    // Binds `address` and returns the bound address. Port 0 selects a free port. An IPv6 wildcard
    // also serves IPv4 if the host allows it. The error is human-readable.
    Result<Endpoint> bind(const Endpoint& address);
    // Starts receiving. REQUIRES: bind() succeeded.
    void start();
    // Delivers up to `max_datagrams` queued datagrams now, without waiting for the event loop.
    void drain(std::size_t max_datagrams);
    void send(const Endpoint& to, BytesView datagram);
    void close();

    const UdpCounters& counters() const;
    // Asks the kernel, with one system call. Returns zeros if the socket is closed.
    ReceiveQueue receive_queue() const;

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

}  // namespace muster::net
