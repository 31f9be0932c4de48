#include "agent/services/runner/socket_checks.h"

#include <netinet/in.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

#include "agent/services/http_check.h"
#include "swim/base/errno_text.h"

namespace muster::services {
namespace {

// After the status line, this much of a response is read and discarded. Closing earlier would reset
// the connection, which many servers log as an error.
constexpr std::size_t max_drained_bytes = 64 * 1024;

struct SocketAddress {
    sockaddr_storage storage{};
    socklen_t size = sizeof storage;

    sockaddr* get() { return reinterpret_cast<sockaddr*>(&storage); }
};

// REQUIRES: `target` is in its shortest form.
SocketAddress socket_address_of(const Endpoint& target) {
    SocketAddress address;
    if (target.is_ipv4()) {
        sockaddr_in v4{};
        v4.sin_family = AF_INET;
        v4.sin_port = htons(target.port());
        std::memcpy(&v4.sin_addr, target.ip().data(), sizeof v4.sin_addr);
        address.size = sizeof v4;
        std::memcpy(&address.storage, &v4, sizeof v4);
    } else {
        sockaddr_in6 v6{};
        v6.sin6_family = AF_INET6;
        v6.sin6_port = htons(target.port());
        std::memcpy(&v6.sin6_addr, target.ip().data(), sizeof v6.sin6_addr);
        address.size = sizeof v6;
        std::memcpy(&address.storage, &v6, sizeof v6);
    }
    return address;
}

// Returns the errno of a finished connect(), or 0.
int connect_errno(int socket, const Endpoint& target) {
    int error = 0;
    socklen_t size = sizeof error;
    if (getsockopt(socket, SOL_SOCKET, SO_ERROR, &error, &size) != 0)
        return errno;
    // If nothing listens on a local port in the ephemeral range, a socket can connect to itself.
    SocketAddress local;
    const SocketAddress remote = socket_address_of(target);
    if (error == 0 && getsockname(socket, local.get(), &local.size) == 0 &&
        std::memcmp(&local.storage, &remote.storage, remote.size) == 0) {
        const linger reset{1, 0};  // frees the port at once
        (void)setsockopt(socket, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
        return ECONNREFUSED;
    }
    return error;
}

std::string failure_text(const char* action, const Endpoint& target, int error) {
    return std::string("cannot ") + action + " " + target.to_string() + ": " + errno_text(error);
}

}  // namespace

Result<void> SocketChecks::open() {
    epoll_ = os::Descriptor(epoll_create1(EPOLL_CLOEXEC));
    if (!epoll_)
        return Error{"cannot create an epoll instance for checks: " + errno_text(errno)};
    return {};
}

bool SocketChecks::watch(int operation, int socket, std::uint32_t events) const {
    epoll_event event{};
    event.events = events;
    event.data.fd = socket;
    return epoll_ctl(epoll_.get(), operation, socket, &event) == 0;
}

Result<void> SocketChecks::start(const Endpoint& target, std::string request, TimePoint deadline,
                                 CheckDone done) {
    SocketAddress address = socket_address_of(target);
    os::Descriptor socket(
        ::socket(address.storage.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    const int fd = socket.get();
    if (!socket || (::connect(fd, address.get(), address.size) != 0 && errno != EINPROGRESS) ||
        !watch(EPOLL_CTL_ADD, fd, EPOLLOUT)) {
        return Error{failure_text("connect to", target, errno)};
    }
    runs_.emplace(fd,
                  Run{std::move(socket), target, std::move(request), deadline, std::move(done)});
    return {};
}

void SocketChecks::on_readable() {
    std::array<epoll_event, 32> events{};
    const int count = epoll_wait(epoll_.get(), events.data(), static_cast<int>(events.size()), 0);
    for (int i = 0; i < count; ++i) {
        const int fd = events[static_cast<std::size_t>(i)].data.fd;
        if (const auto run = runs_.find(fd); run != runs_.end() && !advance(run->second))
            close(run);
    }
}

bool SocketChecks::advance(Run& run) const {
    const int fd = run.socket.get();
    if (!std::exchange(run.connected, true)) {
        if (const int error = connect_errno(fd, run.target); error != 0)
            return conclude(run, {{false, failure_text("connect to", run.target, error)}});
        if (run.unsent.empty())
            return conclude(run, {{true, "connected to " + run.target.to_string()}});
    }
    if (run.unsent.empty())
        return read_response(run);
    const ssize_t size = ::send(fd, run.unsent.data(), run.unsent.size(), MSG_NOSIGNAL);
    if (size < 0) {
        return errno == EAGAIN ||
               conclude(run, {{false, failure_text("send to", run.target, errno)}});
    }
    run.unsent.erase(0, static_cast<std::size_t>(size));
    if (run.unsent.empty())
        (void)watch(EPOLL_CTL_MOD, fd, EPOLLIN);
    return true;
}

bool SocketChecks::read_response(Run& run) {
    std::array<char, 4096> buffer{};
    const ssize_t size = ::recv(run.socket.get(), buffer.data(), buffer.size(), 0);
    if (size < 0) {
        return errno == EAGAIN ||
               conclude(run, {{false, failure_text("read from", run.target, errno)}});
    }
    run.total_received += static_cast<std::size_t>(size);
    if (run.done) {
        run.received.append(buffer.data(), static_cast<std::size_t>(size));
        if (std::optional<CheckResult> result = http_result(run.received, /*ended=*/size == 0))
            conclude(run, std::move(result));
    }
    return size > 0 && run.total_received < max_drained_bytes;
}

bool SocketChecks::conclude(Run& run, std::optional<CheckResult> result) {
    if (run.done)
        std::exchange(run.done, nullptr)(std::move(result));
    return false;
}

SocketChecks::Runs::iterator SocketChecks::close(Runs::iterator run) {
    // Closing is not enough, because a child process that is starting still has a copy.
    (void)watch(EPOLL_CTL_DEL, run->first, 0);
    return runs_.erase(run);
}

void SocketChecks::tick(TimePoint now) {
    for (auto run = runs_.begin(); run != runs_.end();) {
        if (now < run->second.deadline) {
            ++run;
            continue;
        }
        conclude(run->second, std::nullopt);
        run = close(run);
    }
}

TimePoint SocketChecks::next_deadline() const {
    TimePoint next = never;
    for (const auto& [fd, run] : runs_)
        next = std::min(next, run.deadline);
    return next;
}

}  // namespace muster::services
