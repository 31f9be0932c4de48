#include "agent/frontends/api/client/connection.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <memory>
#include <system_error>
#include <utility>

#include "swim/base/errno_text.h"

namespace muster::api {

namespace {

// Replies grow with the size of the cluster.
constexpr std::size_t max_reply_bytes = std::size_t{1} << 30;
constexpr ValueLimits reply_limits{.values = std::size_t{1} << 26, .depth = 16};

Error no_agent_error(const std::string& peer) {
    return Error{"no agent answers at " + peer + " (is musterd running?)", ErrorCode::NoAgent};
}

// Waits for `events`. Returns false if the deadline passes or the wait is cancelled.
bool wait_for(int descriptor, decltype(pollfd::events) events, Deadline deadline, int cancel_fd) {
    pollfd fds[] = {{.fd = descriptor, .events = events, .revents = 0},
                    {.fd = cancel_fd, .events = POLLIN, .revents = 0}};
    for (;;) {
        const int ready = ::poll(fds, 2, poll_timeout_until(deadline));
        if (ready > 0)
            return fds[1].revents == 0;
        if (ready == 0 && deadline && Clock::now() >= *deadline)
            return false;
        if (ready < 0 && errno != EINTR)
            return true;  // the caller's next system call reports the error
    }
}

// Returns a connected socket, or -1 with errno set. Waits no longer than the deadline.
int connect_one(const addrinfo& address, Deadline deadline, int cancel_fd) {
    const int descriptor =
        ::socket(address.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (descriptor < 0)
        return -1;
    int error = 0;
    if (::connect(descriptor, address.ai_addr, address.ai_addrlen) != 0)
        error = errno;
    if (error == EINPROGRESS) {
        socklen_t size = sizeof error;
        if (!wait_for(descriptor, POLLOUT, deadline, cancel_fd))
            error = ETIMEDOUT;
        else
            ::getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &error, &size);
    }
    if (error == 0) {
        const int on = 1;
        ::setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
        return descriptor;
    }
    ::close(descriptor);
    errno = error;
    return -1;
}

struct HostAndPort {
    std::string host;
    std::string port;
};

// Parses "host:port" or "[::1]:port". Returns nullopt if there is no port or an IPv6 address lacks
// brackets.
std::optional<HostAndPort> split_address(const std::string& address) {
    const std::size_t colon = address.rfind(':');
    if (colon == std::string::npos || colon + 1 == address.size())
        return std::nullopt;
    std::string host = address.substr(0, colon);
    if (host.size() >= 2 && host.front() == '[' && host.back() == ']')
        host = host.substr(1, host.size() - 2);
    else if (host.contains(':'))
        return std::nullopt;
    return HostAndPort{host.empty() ? "127.0.0.1" : host, address.substr(colon + 1)};
}

}  // namespace

int poll_timeout_until(Deadline deadline) {
    if (!deadline)
        return -1;
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(*deadline - Clock::now());
    return static_cast<int>(std::clamp<std::int64_t>(left.count(), 0, 1'000'000'000));
}

bool wait_for_input(int descriptor, Deadline deadline, int cancel_fd) {
    return wait_for(descriptor, POLLIN, deadline, cancel_fd);
}

Connection::Connection(int descriptor, std::string peer, int cancel_fd)
    : descriptor_(descriptor),
      cancel_fd_(cancel_fd),
      peer_(std::move(peer)),
      framer_(Framing::Msgpack, max_reply_bytes, reply_limits) {}

Connection::Connection(Connection&& other) noexcept
    : descriptor_(std::exchange(other.descriptor_, -1)),
      cancel_fd_(other.cancel_fd_),
      peer_(std::move(other.peer_)),
      received_any_(other.received_any_),
      received_(std::move(other.received_)),
      framer_(std::move(other.framer_)) {}

Connection::~Connection() {
    if (descriptor_ >= 0)
        ::close(descriptor_);
}

Result<Connection> Connection::open_unix(const std::string& path, int cancel_fd) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    if (path.size() >= sizeof address.sun_path)
        return Error{"the path " + path + " is too long for a socket (107 bytes at most)"};
    std::memcpy(address.sun_path, path.data(), path.size());
    const int descriptor = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (descriptor < 0)
        return Error{"cannot create a socket: " + errno_text(errno)};
    Connection connection(descriptor, path, cancel_fd);
    // Without a timeout, connect() would block forever on a stopped agent whose backlog is full.
    const timeval send_timeout{.tv_sec = 10, .tv_usec = 0};
    ::setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &send_timeout, sizeof send_timeout);
    if (::connect(descriptor, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0)
        return connection;
    if (errno == EACCES || errno == EPERM) {
        return Error{
            "no permission to connect to " + path + " (use sudo, or join the group that owns it)",
            ErrorCode::SocketForbidden};
    }
    if (errno == ENOENT || errno == ECONNREFUSED || errno == ENOTDIR)
        return no_agent_error(path);
    if (errno == EAGAIN)
        return Error{"the agent at " + path + " does not accept the connection (is it stopped?)"};
    return Error{fmt::format("cannot connect to {}: {}", path, errno_text(errno))};
}

Result<Connection> Connection::open_tcp(const std::string& address, Deadline deadline,
                                        int cancel_fd) {
    const std::optional<HostAndPort> target = split_address(address);
    if (!target)
        return Error{"'" + address + "' is not HOST:PORT (see --rpc-addr)"};
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    if (const int error = ::getaddrinfo(target->host.c_str(), target->port.c_str(), &hints, &found);
        error != 0) {
        return Error{fmt::format("cannot look up {}: {}", address, ::gai_strerror(error))};
    }
    const std::unique_ptr<addrinfo, void (*)(addrinfo*)> addresses(found, ::freeaddrinfo);
    for (const addrinfo* each = addresses.get(); each != nullptr; each = each->ai_next) {
        const int descriptor = connect_one(*each, deadline, cancel_fd);
        if (descriptor >= 0)
            return Connection(descriptor, address, cancel_fd);
    }
    if (errno == ECONNREFUSED)
        return no_agent_error(address);
    return Error{fmt::format("cannot connect to {}: {}", address, errno_text(errno))};
}

Result<void> Connection::send(BytesView bytes, Deadline deadline) {
    while (!bytes.empty()) {
        const ssize_t size =
            ::send(descriptor_, bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
        if (size >= 0)
            bytes.remove_prefix(static_cast<std::size_t>(size));
        else if (errno == EAGAIN && !wait_for(descriptor_, POLLOUT, deadline, cancel_fd_))
            return Error{"the agent at " + peer_ + " does not read the request (is it stopped?)"};
        else if (errno != EAGAIN && errno != EINTR)
            return closed_error();
    }
    return {};
}

// An agent at its client limit closes the connection without sending anything.
Error Connection::closed_error(const std::string& detail) const {
    return Error{fmt::format(
        "the agent at {} has closed the connection{}", peer_,
        received_any_ ? detail : " at once (its log says whether it has too many clients)")};
}

// Reads more bytes into the buffer. Returns false if the deadline passes.
Result<bool> Connection::fill(Deadline deadline) {
    char buffer[64 * 1024];
    if (!wait_for(descriptor_, POLLIN, deadline, cancel_fd_))
        return false;
    const ssize_t size = ::recv(descriptor_, buffer, sizeof buffer, 0);
    if (size == 0 || (size < 0 && errno != EINTR))
        return closed_error(size < 0 ? ": " + errno_text(errno) : "");
    if (size > 0) {
        received_any_ = true;
        received_.append(buffer, static_cast<std::size_t>(size));
    }
    return true;
}

Result<std::optional<Value>> Connection::receive(Deadline deadline) {
    for (;;) {
        const Framer::Outcome outcome =
            received_.empty() ? Framer::Outcome::Incomplete : framer_.scan(received_);
        if (outcome == Framer::Outcome::Complete) {
            Result<Value> value =
                parse_msgpack(BytesView(received_).substr(0, framer_.size()), reply_limits);
            received_.erase(0, framer_.size());
            if (!value) {
                return Error{
                    fmt::format("the server at {} is not an agent: {}", peer_, value.error().text)};
            }
            return std::optional(*std::move(value));
        }
        if (outcome != Framer::Outcome::Incomplete)
            return Error{"the server at " + peer_ + " is not an agent: its reply is not msgpack"};
        const Result<bool> filled = fill(deadline);
        if (!filled)
            return filled.error();
        if (!*filled)
            return std::optional<Value>();
    }
}

bool Connection::has_input() {
    return !received_.empty() || wait_for(descriptor_, POLLIN, Clock::time_point(), -1);
}

}  // namespace muster::api
