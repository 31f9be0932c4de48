#include "agent/api/server/socket_connection.h"

#include <linux/sockios.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <array>
#include <asio/post.hpp>
#include <utility>

namespace muster::api {

namespace {

constexpr std::size_t slice_bytes = 64 * 1024;  // written in one turn of the loop
constexpr std::size_t small_bytes = 4 * 1024;   // copied together rather than kept apart

// Not cancel(): a call that is due already would find that its time has passed.
void disarm(asio::steady_timer& timer) {
    timer.expires_at(asio::steady_timer::time_point::max());
}

}  // namespace

Session::Session(Socket socket, SessionOwner& owner, Premises premises, Access access,
                 Client client)
    : socket_(std::move(socket)),
      owner_(&owner),
      limits_(&premises.config.limits),
      client_(client),
      conversation_(std::make_shared<Conversation>(premises, *this, std::move(access))),
      input_deadline_(socket_.get_executor()),
      write_deadline_(socket_.get_executor()),
      wake_(socket_.get_executor()) {}

void Session::start() {
    asio::error_code ignored;
    socket_.non_blocking(true, ignored);
    watch_input();
    wait_readable();
}

void Session::close() {
    if (closed_)
        return;
    write_slice();
    closed_ = true;
    input_deadline_.cancel();
    write_deadline_.cancel();
    wake_.cancel();
    asio::error_code ignored;
    socket_.close(ignored);
}

void Session::end(const char* reason) {
    if (closed_)
        return;
    const std::shared_ptr<Session> self = shared_from_this();
    close();
    owner_->ended(self, reason);
}

// ---- reading ----

void Session::wait_readable() {
    if (closed_ || reading_ || input_ended_ || (!shut_down_ && !conversation_->wants_input()))
        return;
    reading_ = true;
    socket_.async_wait(Socket::wait_read, [self = shared_from_this()](asio::error_code error) {
        self->reading_ = false;
        if (!error)
            self->read();
    });
}

void Session::read() {
    if (closed_)
        return;
    const std::span<char> buffer = owner_->read_buffer();
    asio::error_code error;
    const std::size_t size = socket_.read_some(asio::buffer(buffer.data(), buffer.size()), error);
    if (error == asio::error::would_block || error == asio::error::try_again)
        return wait_readable();
    if (error)
        return error == asio::error::eof && !shut_down_ ? input_ended() : end(nullptr);
    if (!shut_down_) {
        in_read_ = true;
        conversation_->receive({buffer.data(), size});
        in_read_ = false;
    }
    go_on();
}

// `echo REQUEST | socat` closes its sending side at once, and still wants the answer. Only on a
// Unix socket can that be told from a client that is gone, by the hang-up that follows.
void Session::input_ended() {
    input_ended_ = true;
    disarm(input_deadline_);
    conversation_->input_ended();
    socket_.async_wait(Socket::wait_error, [self = shared_from_this()](asio::error_code error) {
        if (!error)
            self->end(nullptr);
    });
    end_if_done();
}

void Session::end_if_done() {
    if (!input_ended_ || !queue_.empty() || conversation_->works())
        return;
    asio::error_code error;
    const bool is_local = socket_.local_endpoint(error).protocol().family() == AF_UNIX;
    if (!is_local || !conversation_->subscribed())
        end(nullptr);
}

// A request that was begun must be finished in time; each has its own time.
void Session::watch_input() {
    if (closed_ || shut_down_ || input_ended_)
        return;
    if (!conversation_->owes_input()) {
        if (std::exchange(watched_request_, UINT64_MAX) != UINT64_MAX)
            disarm(input_deadline_);
    } else if (std::exchange(watched_request_, conversation_->requests()) !=
               conversation_->requests()) {
        drop_after(input_deadline_, limits_->half_request, "half-request");
    }
}

// ---- writing ----

void Session::append(BytesView bytes) {
    if (queue_.empty() || queue_.back().shared || queue_.back().own.size() > small_bytes)
        queue_.emplace_back();
    queue_.back().own += bytes;
    queued_ += bytes.size();
}

void Session::send(BytesView bytes) {
    if (closed_ || shut_down_)
        return;
    append(bytes);
    flush_later();
}

void Session::send(BytesView header, const SharedBytes& body) {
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

std::size_t Session::held(std::set<const Bytes*>& counted) const {
    if (client_ == Client::Ourselves)
        return 0;
    std::size_t bytes = 0;
    for (const Chunk& chunk : queue_) {
        if (!chunk.shared || counted.insert(chunk.shared.get()).second)
            bytes += chunk.view().size();
    }
    return bytes;
}

bool Session::congested() const {
    return queued_ > limits_->queued_bytes;
}

// What one turn of the loop sends, in whatever number of pieces, goes out together.
void Session::flush_later() {
    if (in_read_ || std::exchange(flush_posted_, true))
        return;
    asio::post(socket_.get_executor(), [self = shared_from_this()] {
        self->flush_posted_ = false;
        self->go_on();
    });
}

// At most slice_bytes, with as few calls as there can be: each of them may wake the client. False
// if the connection is broken.
bool Session::write_slice() {
    std::size_t budget = slice_bytes;
    while (!queue_.empty() && budget > 0) {
        std::array<asio::const_buffer, 8> pieces;
        std::size_t asked = 0;
        std::size_t skipped = written_;
        for (std::size_t i = 0; i < std::min(pieces.size(), queue_.size()); ++i) {
            const BytesView rest = queue_[i].view().substr(std::exchange(skipped, 0));
            pieces[i] = asio::buffer(rest.data(), std::min(rest.size(), budget - asked));
            asked += pieces[i].size();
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

// Whatever was waited for: it may have made room, or ended what kept us from reading.
void Session::go_on() {
    flush();
    watch_input();
    wait_readable();
}

void Session::flush() {
    if (closed_)
        return;
    if (writing_)
        return owner_->left_unread();
    const std::size_t before = queued_;
    const bool was_congested = congested();
    if (!write_slice())
        return end(nullptr);
    if (was_congested && !congested())
        call_again();
    if (queue_.empty())
        return drained();
    owner_->left_unread();
    if (closed_)
        return;
    if (!std::exchange(stalled_, true) || queued_ < before)
        drop_unread();
    wait_writable();
}

void Session::wait_writable() {
    writing_ = true;
    socket_.async_wait(Socket::wait_write, [self = shared_from_this()](asio::error_code error) {
        self->writing_ = false;
        if (!error)
            self->go_on();
    });
}

void Session::call_again() {
    asio::post(socket_.get_executor(), [self = shared_from_this()] {
        if (self->closed_)
            return;
        self->conversation_->resume();
        self->go_on();
    });
}

void Session::finish() {
    finishing_ = true;
    flush_later();
}

void Session::drained() {
    if (std::exchange(stalled_, false))
        disarm(write_deadline_);
    if (shut_down_)
        return;
    if (!finishing_)
        return end_if_done();
    // The client reads the end of the stream, closes, and so do we: closing first, with requests of
    // it still unread, could take the last reply away from it.
    shut_down_ = true;
    asio::error_code ignored;
    socket_.shutdown(Socket::shutdown_send, ignored);
    drop_after(input_deadline_, limits_->half_request, nullptr);
    wait_readable();
}

// ---- time ----

template <class Call>
void Session::after(asio::steady_timer& timer, Duration delay, Call call) {
    timer.expires_after(std::chrono::duration_cast<asio::steady_timer::duration>(delay));
    timer.async_wait([self = shared_from_this(), &timer, call](asio::error_code error) {
        if (!error && !self->closed_ && timer.expiry() <= asio::steady_timer::clock_type::now())
            call();
    });
}

void Session::drop_after(asio::steady_timer& timer, Duration delay, const char* reason) {
    if (client_ != Client::Ourselves)
        after(timer, delay, [this, reason] { end(reason); });
}

// There is room in a socket only when most of what it holds was read: who reads slowly does read.
void Session::drop_unread() {
    if (client_ == Client::Ourselves)
        return;
    unread_ = unread();
    after(write_deadline_, limits_->stalled_write,
          [this] { unread() < unread_ ? drop_unread() : end("stalled-write"); });
}

// Bytes that the socket holds, as the kernel counts them.
int Session::unread() {
    int bytes = 0;
    return ::ioctl(socket_.native_handle(), SIOCOUTQ, &bytes) == 0 ? bytes : 0;
}

void Session::cancel_wake() {
    disarm(wake_);
}

void Session::wake_after(Duration delay) {
    after(wake_, delay, [this] { conversation_->woken(); });
}

}  // namespace muster::api
