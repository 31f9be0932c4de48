#include "agent/frontends/api/server/listeners.h"

#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <system_error>

#include "agent/platform/os/socket.h"
#include "swim/base/errno_text.h"

namespace muster::api {

namespace {

sockaddr_un unix_address(const std::string& path) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    std::memcpy(address.sun_path, path.data(), path.size());
    return address;
}

template <class Address>
const sockaddr* generic(const Address& address) {
    return reinterpret_cast<const sockaddr*>(&address);
}

// Removes a stale socket file at `path`. Returns an error if the path is in use or cannot be freed.
Result<void> remove_stale_socket(const std::string& path, const std::string& option) {
    struct stat found{};
    if (::lstat(path.c_str(), &found) != 0)
        return {};  // the path is free, or bind() will report the error
    if (!S_ISSOCK(found.st_mode)) {
        return Error{fmt::format(
            "cannot listen on {}: the file exists and is not a socket (move it, or change {})",
            path, option)};
    }
    const os::Descriptor probe(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    const sockaddr_un address = unix_address(path);
    const int outcome = ::connect(probe.get(), generic(address), sizeof address);
    if (outcome == 0 || errno == EAGAIN || errno == EINPROGRESS) {
        return Error{fmt::format(
            "cannot listen on {}: another musterd is listening there (stop it, or change {})", path,
            option)};
    }
    if (errno == ECONNREFUSED && ::unlink(path.c_str()) == 0)
        return {};
    return Error{fmt::format("cannot replace the old socket {}: {} (remove it, or change {})", path,
                             errno_text(errno), option)};
}

}  // namespace

Result<UnixListener> listen_unix(const std::string& path, unsigned mode,
                                 const std::string& option) {
    if (path.size() >= sizeof(sockaddr_un::sun_path)) {
        return Error{
            fmt::format("cannot listen on {}: the path has {} bytes, and the limit for a socket is "
                        "107 (see {})",
                        path, path.size(), option)};
    }
    if (auto result = remove_stale_socket(path, option); !result)
        return result.error();
    os::Descriptor socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    const sockaddr_un address = unix_address(path);
    struct stat created{};
    if (socket.get() < 0 || ::bind(socket.get(), generic(address), sizeof address) != 0) {
        return Error{
            fmt::format("cannot listen on {}: {} (does its directory exist, and may this user "
                        "write to it? see {})",
                        path, errno_text(errno), option)};
    }
    // Set the mode first, because no client can connect before listen().
    if (::chmod(path.c_str(), static_cast<mode_t>(mode)) != 0 ||
        ::stat(path.c_str(), &created) != 0 || ::listen(socket.get(), SOMAXCONN) != 0) {
        return Error{
            fmt::format("cannot listen on {}: {} (see {})", path, errno_text(errno), option)};
    }
    return UnixListener{
        .descriptor = socket.release(), .device = created.st_dev, .inode = created.st_ino};
}

bool has_socket_file(const std::string& path, const UnixListener& listener) {
    struct stat found{};
    return ::lstat(path.c_str(), &found) == 0 && found.st_dev == listener.device &&
           found.st_ino == listener.inode;
}

void remove_socket_file(const std::string& path, const UnixListener& listener) {
    if (has_socket_file(path, listener))
        ::unlink(path.c_str());
}

Result<int> listen_tcp(const Endpoint& endpoint, bool clients_authenticate) {
    const Endpoint plain = endpoint.plain();
    if (!plain.is_loopback() && !clients_authenticate) {
        return Error{"refusing to serve the RPC on " + plain.to_string() +
                     " without a token: anyone who can connect could change the cluster (listen on "
                     "127.0.0.1, or set rpc_auth)"};
    }
    os::Descriptor socket = os::open_server_socket(plain, SOCK_STREAM);
    if (!socket) {
        return Error{"cannot serve the RPC on " + plain.to_string() + ": " + errno_text(errno) +
                     (errno == EADDRINUSE ? " (is another musterd or serf running? see --rpc-addr)"
                                          : " (see --rpc-addr)")};
    }
    return socket.release();
}

std::optional<PeerCredentials> peer_of(int descriptor) {
    ucred credentials{};
    socklen_t size = sizeof credentials;
    if (::getsockopt(descriptor, SOL_SOCKET, SO_PEERCRED, &credentials, &size) != 0)
        return std::nullopt;
    size = 0;
    ::getsockopt(descriptor, SOL_SOCKET, SO_PEERGROUPS, nullptr, &size);  // only sets the size
    std::vector<gid_t> groups(size / sizeof(gid_t));
    if (::getsockopt(descriptor, SOL_SOCKET, SO_PEERGROUPS, groups.data(), &size) != 0)
        groups.clear();
    groups.push_back(credentials.gid);
    return PeerCredentials{credentials.uid, std::move(groups), credentials.pid};
}

}  // namespace muster::api
