// The default path of the API socket. `musterd` and `muster` share this rule.
#pragma once

#include <string>
#include <vector>

namespace muster::api {

inline constexpr char system_socket[] = "/run/muster/muster.sock";

// The inputs of the rule. A null or empty variable counts as unset.
struct SocketEnvironment {
    const char* muster_api = nullptr;       // $MUSTER_API
    const char* xdg_runtime_dir = nullptr;  // $XDG_RUNTIME_DIR
    bool is_root = false;
};

// Returns the path on which a daemon listens. That is $MUSTER_API if it is set, or else
// $XDG_RUNTIME_DIR/muster.sock for a user other than root, or else system_socket.
std::string default_socket(const SocketEnvironment& environment);

// Returns the paths that a client tries, in order. The first is default_socket(). Unless
// $MUSTER_API is set, a user who runs no daemon falls back to system_socket.
std::vector<std::string> sockets_to_try(const SocketEnvironment& environment);

}  // namespace muster::api
