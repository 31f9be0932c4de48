// Connection runs the socket of one TCP stream. It connects, writes, decrypts and decodes what it
// reads, and closes gracefully. Its owner enforces the deadline. This header includes Asio, so use
// it only within agent/platform/net.
//
// The owner is notified of each event at most once, never from within the call that started the
// operation, and never after close(). Pending operations keep the connection alive.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <asio/ip/tcp.hpp>
#include <memory>
#include <span>
#include <system_error>

#include "swim/output.h"
#include "swim/wire/stream_reader.h"

namespace muster::net {

class Connection;

class ConnectionOwner {
public:
    virtual ~ConnectionOwner() = default;
    // Called when a complete message or invalid input has been read. See reader() for the result.
    virtual void on_read(Connection& connection, swim::StreamReader::Progress progress) = 0;
    // Called when part of a message has been read.
    virtual void on_partial_read(Connection& connection) = 0;
    // Called when a message of `size` bytes has been written.
    virtual void on_written(swim::MessageType kind, std::size_t size) = 0;
    // Called when the connection can be dropped. `error` is set if it ended prematurely.
    virtual void on_end(Connection& connection, const std::error_code& error) = 0;
    // Returns the read buffer that all connections share.
    virtual std::span<char> read_buffer() = 0;
    virtual swim::Seal& seal() = 0;
};

class Connection : public std::enable_shared_from_this<Connection> {
public:
    enum class Phase : std::uint8_t {
        Connecting,
        Sending,    // writing the request
        Reading,    // reading a request or a reply
        Decoded,    // done reading; an inbound connection waits for reply()
        Replying,   // writing the reply
        Lingering,  // done writing; waiting for the peer to close
        Closed,
    };

    // REQUIRES: `owner` stays alive until close() is called.
    Connection(ConnectionOwner& owner, asio::ip::tcp::socket socket, swim::StreamId id,
               const Endpoint& peer, TimePoint deadline)
        : owner_(owner),
          socket_(std::move(socket)),
          id_(id),
          peer_(peer),
          deadline_(deadline),
          reader_(id.inbound ? swim::StreamReader::From::Dialer
                             : swim::StreamReader::From::Listener) {}

    // Outbound: connects, sends the sealed `bytes`, and reads the reply if one is expected.
    void dial(const asio::ip::tcp::endpoint& to, Bytes bytes, swim::MessageType kind,
              bool expects_reply);
    // Inbound: reads the request.
    void read_request();
    // Inbound: sends the sealed reply and closes. Does nothing unless phase() is Decoded.
    void reply(Bytes bytes, swim::MessageType kind, TimePoint deadline);
    void close();

    swim::StreamId id() const { return id_; }
    const Endpoint& peer() const { return peer_; }
    TimePoint deadline() const { return deadline_; }
    Phase phase() const { return phase_; }
    // Returns the local address. Valid once dial() or read_request() has returned.
    const asio::ip::tcp::endpoint& local() const { return local_; }
    std::size_t bytes_read() const { return bytes_read_; }
    const swim::StreamReader& reader() const { return reader_; }

private:
    void write();
    void on_write_complete();
    void linger();
    void wait_readable();
    void on_readable();
    void consume(BytesView bytes);
    void finish(const std::error_code& error);

    ConnectionOwner& owner_;
    asio::ip::tcp::socket socket_;
    swim::StreamId id_;
    Endpoint peer_;
    TimePoint deadline_;
    Phase phase_ = Phase::Reading;
    bool expects_reply_ = true;
    std::size_t bytes_read_ = 0;
    Bytes out_;
    swim::MessageType out_kind_{};
    asio::ip::tcp::endpoint local_;
    swim::StreamReader reader_;
};

}  // namespace muster::net
