#include "agent/services/runner/socket_checks.h"

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <asio/io_context.hpp>
#include <asio/write.hpp>
#include <cerrno>
#include <utility>

#include "agent/net/sockets.h"
#include "agent/os/descriptor.h"
#include "agent/services/http_check.h"
#include "swim/base/errno_text.h"

namespace muster::services {

// One connection. Its pending handlers own it. It never reads asynchronously, so that poll() can
// take a result before the loop does.
class SocketChecks::Run : public std::enable_shared_from_this<Run> {
public:
    Run(asio::io_context& io, const Endpoint& target, std::string request, CheckDone done)
        : socket_(io),
          target_(target),
          remote_(net::to_socket(target, !target.is_ipv4()).address, target.port()),
          request_(std::move(request)),
          done_(std::move(done)) {}

    void connect() {
        // Asio would open the socket without SOCK_CLOEXEC.
        os::Descriptor opened(::socket(remote_.protocol().family(), SOCK_STREAM | SOCK_CLOEXEC, 0));
        if (!opened)
            return fail("connect to", errno);
        std::error_code error;
        socket_.assign(remote_.protocol(), opened.get(), error);
        if (error)
            return fail("connect to", error.value());
        (void)opened.release();
        socket_.non_blocking(true, error);
        socket_.async_connect(remote_, [self = shared_from_this()](const std::error_code& result) {
            self->on_connect(result.value());
        });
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
    // After the status line, this much of a response is read and discarded. Closing earlier would
    // reset the connection, which many servers log as an error.
    static constexpr std::size_t max_drained_bytes = 64 * 1024;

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
            return fail("connect to", failure);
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
        if (done_) {
            received_.append(buffer.data(), size);
            if (std::optional<CheckResult> result = http_result(received_, /*ended=*/size == 0))
                std::exchange(done_, nullptr)(std::move(result));
        }
        total_received_ += size;
        if (size == 0 || total_received_ >= max_drained_bytes)
            finish(std::nullopt);
    }

    void fail(const std::string& action, int error) {
        finish(
            {{false, "cannot " + action + " " + target_.to_string() + ": " + errno_text(error)}});
    }

    asio::ip::tcp::socket socket_;
    const Endpoint target_;
    const asio::ip::tcp::endpoint remote_;
    const std::string request_;
    CheckDone done_;  // null once it has been called
    bool connected_ = false;
    Bytes received_;
    std::size_t total_received_ = 0;
};

SocketChecks::~SocketChecks() {
    for (const auto& [deadline, weak] : runs_)
        if (const auto run = weak.lock())
            run->close();
}

void SocketChecks::start(const Endpoint& target, std::string request, TimePoint deadline,
                         CheckDone done) {
    const auto run = std::make_shared<Run>(io_, target, std::move(request), std::move(done));
    runs_.emplace(deadline, run);
    run->connect();
}

void SocketChecks::poll() {
    for (const auto& [deadline, weak] : runs_)
        if (const auto run = weak.lock())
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
