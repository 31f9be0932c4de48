#include "agent/frontends/api/server/socket_connection.h"

#include <linux/sockios.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <array>
#include <asio/post.hpp>
#include <utility>

#include "agent/platform/os/descriptor.h"

namespace muster::api {

namespace {

constexpr std::size_t slice_bytes = 64 * 1024;  // written per iteration of the event loop
constexpr std::size_t small_bytes = 4 * 1024;   // smaller pieces are copied together

// cancel() would not stop a handler that is already due. This way, it finds that it is too early.
void disarm(asio::steady_timer& timer) {
    timer.expires_at(asio::steady_timer::time_point::max());
}

}  // namespace

SocketConnection::SocketConnection(Socket socket, ConnectionOwner& owner, ServerContext context,
                                   Access access, Client client)
    : socket_(std::move(socket)),
      owner_(&owner),
      limits_(&context.config.limits),
      client_(client),
      session_(std::make_shared<RpcSession>(context, *this, std::move(access))),
      input_deadline_(socket_.get_executor()),
      write_deadline_(socket_.get_executor()),
      wake_(socket_.get_executor()) {}

void SocketConnection::start() {
    asio::error_code ignored;
    socket_.non_blocking(true, ignored);
    watch_input();
    wait_readable();
}

void SocketConnection::close() {
    if (closed_)
        return;
    write_slice();
    closed_ = true;
    session_->detach();
    input_deadline_.cancel();
    write_deadline_.cancel();
    wake_.cancel();
    asio::error_code ignored;
    socket_.close(ignored);
}

void SocketConnection::end(const char* reason) {
    if (closed_)
        return;
    const std::shared_ptr<SocketConnection> self = shared_from_this();
    if (reason == nullptr)
        session_->hang_up();
    close();
    owner_->ended(self, reason);
}

// ---- reading ----

void SocketConnection::wait_readable() {
    if (closed_ || reading_ || input_ended_ || (!shut_down_ && !session_->wants_input()))
        return;
    reading_ = true;
    socket_.async_wait(Socket::wait_read, [self = shared_from_this()](asio::error_code error) {
        self->reading_ = false;
        if (!error)
            self->read();
    });
}

void SocketConnection::read() {
    if (closed_)
        return;
    if (!has_input_ && static_cast<const Caller&>(*session_).access().uid &&
        owner_->divert_http(socket_.native_handle())) {
        // The copy keeps the connection open, so Asio would still watch a closed socket.
        asio::error_code ignored;
        const os::Descriptor released(socket_.release(ignored));
        return end(nullptr);
    }
    const std::span<char> buffer = owner_->read_buffer();
    asio::error_code error;
    const std::size_t size = socket_.read_some(asio::buffer(buffer.data(), buffer.size()), error);
    if (error == asio::error::would_block || error == asio::error::try_again)
        return wait_readable();
    if (error)
        return error == asio::error::eof && !shut_down_ ? input_ended() : end(nullptr);
    has_input_ = true;
    if (!shut_down_) {
        in_read_ = true;
        session_->receive({buffer.data(), size});
        in_read_ = false;
    }
    advance();
}

// `echo REQUEST | socat` closes its sending side at once and still expects the reply. Only a Unix
// socket can distinguish that from a client that has gone, by the hang-up that follows.
void SocketConnection::input_ended() {
    input_ended_ = true;
    disarm(input_deadline_);
    session_->input_ended();
    socket_.async_wait(Socket::wait_error, [self = shared_from_this()](asio::error_code error) {
        if (!error)
            self->end(nullptr);
    });
    end_if_done();
}

void SocketConnection::end_if_done() {
    if (!input_ended_ || !queue_.empty() || session_->is_busy())
        return;
    asio::error_code error;
    const bool is_local = socket_.local_endpoint(error).protocol().family() == AF_UNIX;
    if (!is_local || !session_->is_subscribed())
        end(nullptr);
}

// Each request that has begun must be complete within its own time limit.
void SocketConnection::watch_input() {
    if (closed_ || shut_down_ || input_ended_)
        return;
    if (!session_->owes_input()) {
        if (std::exchange(watched_request_, UINT64_MAX) != UINT64_MAX)
            disarm(input_deadline_);
    } else if (std::exchange(watched_request_, session_->requests()) != session_->requests()) {
        drop_after(input_deadline_, limits_->half_request, "half-request");
    }
}

// ---- writing ----

void SocketConnection::append(BytesView bytes) {
    if (queue_.empty() || queue_.back().shared || queue_.back().own.size() > small_bytes)
        queue_.emplace_back();
    queue_.back().own += bytes;
    queued_ += bytes.size();
}

void SocketConnection::send(BytesView bytes) {
    if (closed_ || shut_down_)
        return;
    append(bytes);
    flush_later();
}

void SocketConnection::send(BytesView header, const SharedBytes& body) {
    if (closed_ || shut_down_)
        return;
    append(header);
    if (body->size() <= small_bytes) {
        append(*body);
    } else {
        queue_.push_back({.own = {}, .shared = body});
        queued_ += body->size();
    }
    flush_later();
}

std::size_t SocketConnection::held(std::set<const Bytes*>& counted) const {
    if (client_ == Client::InProcess)
        return 0;
    std::size_t bytes = 0;
    for (const Chunk& chunk : queue_)
        if (!chunk.shared || counted.insert(chunk.shared.get()).second)
            bytes += chunk.view().size();
    return bytes;
}

bool SocketConnection::congested() const {
    return queued_ > limits_->queued_bytes;
}

// Everything that one iteration of the event loop sends is written together.
void SocketConnection::flush_later() {
    if (in_read_ || std::exchange(flush_posted_, true))
        return;
    asio::post(socket_.get_executor(), [self = shared_from_this()] {
        self->flush_posted_ = false;
        self->advance();
    });
}

// Writes at most slice_bytes, in as few system calls as possible, because each may wake the client.
// Returns false if the connection is broken.
bool SocketConnection::write_slice() {
    std::size_t budget = slice_bytes;
    while (!queue_.empty() && budget > 0) {
        std::array<asio::const_buffer, 8> pieces;
        std::size_t offered = 0;
        std::size_t skipped = written_;
        for (std::size_t i = 0; i < std::min(pieces.size(), queue_.size()); ++i) {
            const BytesView rest = queue_[i].view().substr(std::exchange(skipped, 0));
            pieces[i] = asio::buffer(rest.data(), std::min(rest.size(), budget - offered));
            offered += pieces[i].size();
        }
        asio::error_code error;
        const std::size_t size = socket_.write_some(pieces, error);
        if (error)
            return error == asio::error::would_block || error == asio::error::try_again;
        budget -= size;
        queued_ -= size;
        written_ += size;
        while (!queue_.empty() && written_ >= queue_.front().view().size()) {
            written_ -= queue_.front().view().size();
            queue_.pop_front();
        }
    }
    return true;
}

// Called after any wait, which may have made room for output or for input.
void SocketConnection::advance() {
    flush();
    watch_input();
    wait_readable();
}

void SocketConnection::flush() {
    if (closed_)
        return;
    if (writing_)
        return owner_->enforce_output_limit();
    const std::size_t before = queued_;
    const bool was_congested = congested();
    if (!write_slice())
        return end(nullptr);
    if (was_congested && !congested())
        call_again();
    if (queue_.empty())
        return drained();
    owner_->enforce_output_limit();
    if (closed_)
        return;
    if (!std::exchange(stalled_, true) || queued_ < before)
        watch_output();
    wait_writable();
}

void SocketConnection::wait_writable() {
    writing_ = true;
    socket_.async_wait(Socket::wait_write, [self = shared_from_this()](asio::error_code error) {
        self->writing_ = false;
        if (!error)
            self->advance();
    });
}

void SocketConnection::call_again() {
    asio::post(socket_.get_executor(), [self = shared_from_this()] {
        if (self->closed_)
            return;
        self->session_->resume();
        self->advance();
    });
}

void SocketConnection::finish() {
    finishing_ = true;
    flush_later();
}

void SocketConnection::drained() {
    if (std::exchange(stalled_, false))
        disarm(write_deadline_);
    if (shut_down_)
        return;
    if (!finishing_)
        return end_if_done();
    // Wait for the client to close first. Closing with unread requests in the socket could discard
    // the last reply.
    shut_down_ = true;
    asio::error_code ignored;
    socket_.shutdown(Socket::shutdown_send, ignored);
    drop_after(input_deadline_, limits_->half_request, nullptr);
    wait_readable();
}

// ---- time ----

template <class Call>
void SocketConnection::after(asio::steady_timer& timer, Duration delay, Call call) {
    timer.expires_after(std::chrono::duration_cast<asio::steady_timer::duration>(delay));
    timer.async_wait([self = shared_from_this(), &timer, call](asio::error_code error) {
        if (!error && !self->closed_ && timer.expiry() <= asio::steady_timer::clock_type::now())
            call();
    });
}

void SocketConnection::drop_after(asio::steady_timer& timer, Duration delay, const char* reason) {
    if (client_ != Client::InProcess)
        after(timer, delay, [this, reason] { end(reason); });
}

// A socket becomes writable only when most of its buffer has been read. Check the buffer itself, so
// that a client that reads slowly is not dropped.
void SocketConnection::watch_output() {
    if (client_ == Client::InProcess)
        return;
    unread_ = unread();
    after(write_deadline_, limits_->stalled_write,
          [this] { unread() < unread_ ? watch_output() : end("stalled-write"); });
}

// Returns the number of bytes in the kernel's send buffer.
int SocketConnection::unread() {
    int bytes = 0;
    return ::ioctl(socket_.native_handle(), SIOCOUTQ, &bytes) == 0 ? bytes : 0;
}

void SocketConnection::cancel_wake() {
    disarm(wake_);
}

void SocketConnection::wake_after(Duration delay) {
    after(wake_, delay, [this] { session_->on_timer(); });
}

}  // namespace muster::api
