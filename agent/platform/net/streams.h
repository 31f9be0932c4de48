// Streams is the TCP transport. Each connection carries one request and at most one reply
// (docs/protocol/memberlist.md section 4). Streams encrypts, decrypts and decodes messages. The
// node interprets them.
//
// Every stream has a deadline, at which a slow or silent peer is dropped. An inbound stream has
// `timeout` for the whole request and `timeout` again for the reply. An outbound stream has the
// deadline that it was opened with. The caller enforces deadlines with next_deadline() and
// expire(), so the agent needs only one timer and tests control the time.
//
// Inbound streams are bounded. If there are too many, the one that has waited longest for its
// request is evicted, so that silent peers cannot lock out a live one. If incomplete requests hold
// too many bytes, the largest is evicted.
//
// The listener detects a connection from this agent to itself and fails it.
//
// Thread safety: call all methods on the event loop's thread. Only expire() calls the handler
// before it returns.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "agent/platform/net/asio_fwd.h"
#include "agent/platform/os/clock.h"
#include "swim/output.h"
#include "swim/wire/message_counts.h"
#include "swim/wire/seal.h"
#include "swim/wire/stream.h"

namespace muster::net {

// Receives the events of Streams. `message` and its views are valid only during the call.
class StreamHandler {
public:
    virtual ~StreamHandler() = default;
    // Called with the request of an inbound stream, or with the reply to an outbound stream, which
    // is then already closed. Respond to a request with Streams::reply(), now or later.
    virtual void stream_message(TimePoint now, swim::StreamId id, const Endpoint& from,
                                const swim::StreamMessage& message) = 0;
    // Called when an outbound stream ends without a reply.
    virtual void stream_failed(TimePoint now, swim::StreamId id, const Endpoint& to,
                               const Error& error) = 0;
    // Called when an inbound stream carries an invalid request. The handler may respond with
    // Streams::reply().
    virtual void stream_rejected(TimePoint now, swim::StreamId id, const Endpoint& from,
                                 const swim::StreamError& error) = 0;
    // Called after an inbound stream with the wrong label has been closed.
    virtual void stream_mislabelled(const Endpoint& from, swim::RejectReason error) = 0;
};

struct StreamsConfig {
    Duration timeout = std::chrono::seconds(10);  // memberlist's TCPTimeout
    std::size_t max_inbound = 128;
    std::size_t max_unfinished = 128 << 20;  // total bytes of incomplete requests
};

struct StreamCounters {
    std::uint64_t accepted = 0, opened = 0;
    std::uint64_t failed = 0;     // outbound: ended without a reply
    std::uint64_t timed_out = 0;  // inbound: dropped at the deadline
    std::uint64_t evicted = 0;    // inbound: dropped to stay within the limits
    std::uint64_t cut_short = 0;  // inbound: closed by the peer in mid-request
    swim::MessageCounts received, sent;
};

class Streams {
public:
    // REQUIRES: `clock`, `seal` and the handler outlive this object.
    Streams(asio::io_context& loop, os::Clock& clock, swim::Seal& seal, StreamsConfig config,
            StreamHandler& handler);
    ~Streams();

    // Listens on `address` and returns the bound address. Port 0 selects a free port. Unless
    // `address` is a wildcard, it is also the source of outbound streams. The error is
    // human-readable. A second call replaces the listener, and open streams continue.
    Result<Endpoint> listen(const Endpoint& address);
    // Starts accepting connections. REQUIRES: listen() succeeded.
    void start();

    // Opens an outbound stream. REQUIRES: !request.id.inbound, and the id is not in use.
    void open(const swim::StreamOpen& request);
    // Reports `error` for an outbound stream without opening it. The handler is called later.
    void fail(const swim::StreamOpen& request, std::string error);
    // Sends the reply, if it has any bytes, and closes the stream. Ignores a closed stream.
    void reply(const swim::StreamReply& response);

    // Returns this host's address on a stream that is open, or whose reply is being handled. The
    // result is unspecified otherwise.
    Endpoint local_address(swim::StreamId id) const;

    // Returns the time at which expire() should be called next.
    TimePoint next_deadline() const;
    // Closes the streams whose deadline has passed. Early and repeated calls are harmless.
    void expire(TimePoint now);
    // Closes the listener and all streams without notifying the handler.
    void close();

    std::size_t inbound() const;  // the number of open inbound streams
    const StreamCounters& counters() const;

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

}  // namespace muster::net
