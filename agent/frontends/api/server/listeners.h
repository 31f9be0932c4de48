// Opens the API's listening sockets with plain system calls, before any asynchronous I/O starts.
// Errors tell the operator what to do.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "swim/base/endpoint.h"
#include "swim/base/result.h"

namespace muster::api {

// A listening Unix socket. The device and inode identify its file, so that the daemon never removes
// the socket of another process.
struct UnixListener {
    int descriptor = -1;
    dev_t device = 0;
    ino_t inode = 0;
};

// Listens on `path`. Replaces the socket file of a daemon that has exited, but fails if a daemon
// still accepts connections there. The file has `mode` before any client can connect. An error
// refers the operator to `option`.
Result<UnixListener> listen_unix(const std::string& path, unsigned mode, const std::string& option);
bool has_socket_file(const std::string& path, const UnixListener& listener);
void remove_socket_file(const std::string& path, const UnixListener& listener);

// Returns the descriptor of a listening TCP socket. Rejects an address other than loopback unless
// clients must authenticate.
Result<int> listen_tcp(const Endpoint& endpoint, bool clients_authenticate);

// The credentials that a process had when it connected to a Unix socket.
struct PeerCredentials {
    uid_t uid;
    std::vector<gid_t> groups;  // primary and supplementary
    pid_t pid = 0;              // 0 if it is outside this PID namespace
};
// Returns nullopt if the kernel does not report them.
std::optional<PeerCredentials> peer_of(int descriptor);

}  // namespace muster::api
