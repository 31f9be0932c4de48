// GossipTransport connects the node to its UDP and TCP sockets. It decrypts what arrives, encrypts
// what leaves, and keeps track of peers whose packets cannot be decrypted.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <string>

#include "agent/features/diagnostics/decrypt_failures.h"
#include "agent/platform/net/streams.h"
#include "agent/platform/net/udp.h"
#include "agent/runtime/discovery.h"
#include "agent/runtime/event_loop.h"
#include "agent/runtime/node_driver.h"
#include "agent/runtime/notice_log.h"
#include "swim/wire/seal.h"

namespace muster {

class GossipTransport final : private net::StreamHandler {
public:
    // `discovery` is notified of the connections that show how peers reach this agent.
    GossipTransport(EventLoop& loop, NodeDriver& driver, NoticeLog& notices, swim::Seal& seal,
                    Duration tcp_timeout, Discovery& discovery);

    // Binds UDP and TCP to the same port. Port 0 selects one that is free for both.
    Result<void> bind(const Endpoint& address);
    // Starts receiving. REQUIRES: bound, and the node exists.
    void start();
    // Moves the sockets to `address`. After an error, they stay at the old one if the host still
    // has it. REQUIRES: started, and no message is being delivered.
    Result<void> rebind(const Endpoint& address);
    void close();

    void send(const swim::Output& output);
    // Pings a member over TCP for Discovery. The node does not see the result.
    void ping(TimePoint now, const Discovery::Ping& member);
    // Passes the datagrams that are waiting in the socket to the node.
    void receive_waiting();
    void expire_streams(TimePoint now) { streams_.expire(now); }
    TimePoint next_deadline() const { return streams_.next_deadline(); }

    const Endpoint& bound() const { return bound_; }
    const net::UdpCounters& udp_counters() const { return udp_.counters(); }
    net::ReceiveQueue receive_queue() const { return udp_.receive_queue(); }
    const net::StreamCounters& stream_counters() const { return streams_.counters(); }
    const diagnostics::DecryptFailures& decrypt_failures() const { return decrypt_failures_; }

private:
    void on_datagram(TimePoint now, const Endpoint& from, BytesView datagram);
    void reject_datagram(TimePoint now, const Endpoint& from, BytesView datagram,
                         swim::RejectReason reason);
    void on_undecryptable(TimePoint now, const Endpoint& from);

    void stream_message(TimePoint now, swim::StreamId id, const Endpoint& from,
                        const swim::StreamMessage& message) override;
    void stream_failed(TimePoint now, swim::StreamId id, const Endpoint& to,
                       const Error& error) override;
    void stream_rejected(TimePoint now, swim::StreamId id, const Endpoint& from,
                         const swim::StreamError& error) override;
    void stream_mislabelled(const Endpoint& from, swim::RejectReason reason) override;

    NodeDriver& driver_;
    NoticeLog& notices_;
    swim::Seal& seal_;
    Discovery& discovery_;
    const Duration tcp_timeout_;
    diagnostics::DecryptFailures decrypt_failures_;
    net::Udp udp_;
    net::Streams streams_;
    Endpoint bound_;
    Bytes send_buffer_;
    std::uint64_t pings_sent_ = 0;
};

}  // namespace muster
