#include "agent/platform/net/connection.h"

#include <asio/buffer.hpp>
#include <asio/write.hpp>

namespace muster::net {

using asio::ip::tcp;

namespace {

// Limits consecutive reads, so that one connection cannot starve the others.
constexpr int max_reads_per_wakeup = 4;

}  // namespace

void Connection::dial(const tcp::endpoint& to, Bytes bytes, swim::MessageType kind,
                      bool expects_reply) {
    phase_ = Phase::Connecting;
    expects_reply_ = expects_reply;
    out_ = std::move(bytes);
    out_kind_ = kind;
    socket_.async_connect(to, [self = shared_from_this()](const asio::error_code& error) {
        if (self->phase_ == Phase::Closed)
            return;
        if (error)
            return self->finish(error);
        self->phase_ = Phase::Sending;
        self->write();
    });
    // Record the local address now. The kernel has already assigned it, and this agent's own
    // listener may accept the connection before the connect handler runs.
    asio::error_code ignored;
    local_ = socket_.local_endpoint(ignored);
}

void Connection::read_request() {
    asio::error_code ignored;
    local_ = socket_.local_endpoint(ignored);
    wait_readable();
}

void Connection::reply(Bytes bytes, swim::MessageType kind, TimePoint deadline) {
    if (phase_ != Phase::Decoded)
        return;
    phase_ = Phase::Replying;
    deadline_ = deadline;
    out_ = std::move(bytes);
    out_kind_ = kind;
    write();
}

void Connection::close() {
    phase_ = Phase::Closed;
    asio::error_code ignored;
    socket_.close(ignored);
}

void Connection::write() {
    asio::async_write(
        socket_, asio::buffer(out_.data(), out_.size()),
        [self = shared_from_this()](const asio::error_code& error, std::size_t /*size*/) {
            if (self->phase_ != Phase::Closed)
                error ? self->finish(error) : self->on_write_complete();
        });
}

void Connection::on_write_complete() {
    owner_.on_written(out_kind_, out_.size());
    Bytes().swap(out_);
    if (phase_ == Phase::Replying || !expects_reply_)
        return linger();
    phase_ = Phase::Reading;
    wait_readable();
}

// Closing a socket with unread data sends a reset, which can discard the data just sent. So shut
// down only the sending direction, and discard input until the peer closes too.
void Connection::linger() {
    phase_ = Phase::Lingering;
    asio::error_code ignored;
    socket_.shutdown(tcp::socket::shutdown_send, ignored);
    wait_readable();
}

void Connection::wait_readable() {
    socket_.async_wait(tcp::socket::wait_read,
                       [self = shared_from_this()](const asio::error_code& error) {
                           if (self->phase_ != Phase::Closed)
                               error ? self->finish(error) : self->on_readable();
                       });
}

void Connection::on_readable() {
    for (int reads = 0; reads < max_reads_per_wakeup; ++reads) {
        const std::span<char> space = owner_.read_buffer();
        asio::error_code error;
        const std::size_t size = socket_.read_some(asio::buffer(space.data(), space.size()), error);
        if (error == asio::error::would_block)
            break;
        if (error)
            return finish(error);
        if (phase_ == Phase::Lingering)
            continue;
        bytes_read_ += size;
        consume({space.data(), size});
        if (phase_ != Phase::Reading && phase_ != Phase::Lingering)
            return;
    }
    wait_readable();
}

void Connection::consume(BytesView bytes) {
    const swim::StreamReader::Progress progress = reader_.feed(owner_.seal(), bytes);
    if (progress == swim::StreamReader::Progress::More)
        return owner_.on_partial_read(*this);
    phase_ = Phase::Decoded;
    owner_.on_read(*this, progress);
    reader_ = swim::StreamReader(swim::StreamReader::From::Dialer);  // frees the message
}

void Connection::finish(const std::error_code& error) {
    // While lingering, end of file or an error is the expected outcome.
    owner_.on_end(*this, phase_ == Phase::Lingering ? std::error_code{} : error);
}

}  // namespace muster::net
