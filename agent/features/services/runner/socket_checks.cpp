#include "agent/features/services/runner/socket_checks.h"

#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <asio/io_context.hpp>
#include <asio/write.hpp>
#include <cerrno>
#include <utility>

#include "agent/features/services/http_check.h"
#include "agent/features/services/runner/http_response.h"
#include "agent/platform/net/sockets.h"
#include "agent/platform/os/descriptor.h"
#include "swim/base/errno_text.h"

namespace muster::services {

namespace {

// Makes the kernel delay the last ACK of the handshake by 200 ms, and makes close() send a reset.
// If the socket is closed within that time, the server's kernel drops the handshake without telling
// the server. HAProxy's checks do the same.
bool leave_half_open(int fd) {
    const int off = 0;
    const linger reset{.l_onoff = 1, .l_linger = 0};
    return ::setsockopt(fd, IPPROTO_TCP, TCP_QUICKACK, &off, sizeof off) == 0 &&
           ::setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset) == 0;
}

}  // namespace

// One connection. Its pending handlers own it. It never reads asynchronously, so that poll() can
// take a result before the loop does.
class SocketChecks::Run : public std::enable_shared_from_this<Run> {
public:
    Run(asio::io_context& io, const CheckSpec& spec, std::vector<Endpoint> targets, CheckDone done)
        : socket_(io),
          untried_(std::move(targets)),
          request_(spec.kind == CheckKind::Http ? http_request(spec, untried_.front()) : ""),
          is_half_open_(spec.is_half_open),
          done_(std::move(done)),
          response_(spec) {}

    // Connects to the next target.
    void connect() {
        target_ = untried_.front().plain();
        untried_.erase(untried_.begin());
        remote_ = {net::to_socket(target_, !target_.is_ipv4()).address, target_.port()};
        // Asio would open the socket without SOCK_CLOEXEC.
        os::Descriptor opened(::socket(remote_.protocol().family(), SOCK_STREAM | SOCK_CLOEXEC, 0));
        if (!opened || (is_half_open_ && !leave_half_open(opened.get())))
            return try_next(errno);
        std::error_code error;
        socket_.assign(remote_.protocol(), opened.get(), error);
        if (error)
            return try_next(error.value());
        (void)opened.release();
        socket_.non_blocking(true, error);
        socket_.async_connect(remote_, [self = shared_from_this(),
                                        left = untried_.size()](const std::error_code& result) {
            if (left == self->untried_.size())  // poll() may have moved on to the next target
                self->on_connect(result.value());
        });
        // A server on this host has already responded, and a busy loop could miss the 200 ms.
        if (is_half_open_)
            poll();
    }

    void poll() {
        if (connected_)
            return read();
        int failure = 0;
        socklen_t size = sizeof failure;
        (void)::getsockopt(socket_.native_handle(), SOL_SOCKET, SO_ERROR, &failure, &size);
        std::error_code unconnected;
        socket_.remote_endpoint(unconnected);
        if (failure != 0 || !unconnected)
            on_connect(failure);
    }

    // Reports `result`, unless one has been reported, and closes the connection.
    void finish(std::optional<CheckResult> result) {
        if (const CheckDone done = close())
            done(std::move(result));
    }

    // Returns the callback, which this object will no longer call.
    CheckDone close() {
        std::error_code ignored;
        socket_.close(ignored);
        return std::exchange(done_, nullptr);
    }

private:
    void try_next(int failure) {
        if (untried_.empty())
            return fail("connect to", failure);
        std::error_code ignored;
        socket_.close(ignored);
        connected_ = false;
        connect();
    }

    void on_connect(int failure) {
        if (std::exchange(connected_, true) || !socket_.is_open())
            return;
        // If nothing listens on a local port in the ephemeral range, a socket can connect to
        // itself.
        if (std::error_code ignored; failure == 0 && socket_.local_endpoint(ignored) == remote_) {
            socket_.set_option(asio::socket_base::linger(true, 0), ignored);  // frees the port
            failure = ECONNREFUSED;
        }
        if (failure != 0)
            return try_next(failure);
        if (is_half_open_)
            return finish({{true, target_.to_string() + " is listening"}});
        if (request_.empty())
            return finish({{true, "connected to " + target_.to_string()}});
        asio::async_write(
            socket_, asio::buffer(request_),
            [self = shared_from_this()](const std::error_code& error, std::size_t /*size*/) {
                error ? self->fail("send to", error.value()) : self->await_response();
            });
    }

    void await_response() {
        if (!socket_.is_open())
            return;
        socket_.async_wait(asio::socket_base::wait_read,
                           [self = shared_from_this()](const std::error_code& /*error*/) {
                               self->read();
                               self->await_response();
                           });
    }

    void read() {
        std::array<char, 4096> buffer{};
        std::error_code error;
        const std::size_t size = socket_.read_some(asio::buffer(buffer), error);
        if (error == asio::error::would_block)
            return;
        if (error && error != asio::error::eof)
            return fail("read from", error.value());
        response_.feed({buffer.data(), size});
        if (done_ && response_.result())
            std::exchange(done_, nullptr)(response_.result());
        if (response_.is_complete())
            finish(std::nullopt);
    }

    void fail(const std::string& action, int error) {
        finish(CheckResult{.output = fmt::format("cannot {} {}: {}", action, target_.to_string(),
                                                 errno_text(error)),
                           .has_no_route = error == EHOSTUNREACH || error == ENETUNREACH});
    }

    asio::ip::tcp::socket socket_;
    std::vector<Endpoint> untried_;
    Endpoint target_;
    asio::ip::tcp::endpoint remote_;
    const std::string request_;
    const bool is_half_open_;
    CheckDone done_;  // null once it has been called
    bool connected_ = false;
    HttpResponse response_;
};

SocketChecks::~SocketChecks() {
    for (const auto& [deadline, weak] : runs_)
        if (const auto run = weak.lock())
            run->close();
}

void SocketChecks::start(const CheckSpec& spec, std::vector<Endpoint> targets, TimePoint deadline,
                         CheckDone done) {
    const auto run = std::make_shared<Run>(io_, spec, std::move(targets), std::move(done));
    runs_.emplace(deadline, run);
    run->connect();
}

void SocketChecks::poll(TimePoint now) {
    for (auto each = runs_.begin(); each != runs_.end() && each->first <= now; ++each)
        if (const auto run = each->second.lock())
            run->poll();
}

void SocketChecks::tick(TimePoint now) {
    std::erase_if(runs_, [](const auto& each) { return each.second.expired(); });
    while (!runs_.empty() && runs_.begin()->first <= now)
        runs_.extract(runs_.begin()).mapped().lock()->finish(std::nullopt);
}

TimePoint SocketChecks::next_deadline() const {
    for (const auto& [deadline, run] : runs_)
        if (!run.expired())
            return deadline;
    return never;
}

}  // namespace muster::services
