#include "agent/frontends/api/protocol/socket_path.h"

#include <catch2/catch.hpp>

using namespace muster::api;

TEST_CASE("socket path: MUSTER_API applies to the daemon and to clients") {
    const SocketEnvironment environment{
        .muster_api = "/tmp/a.sock", .xdg_runtime_dir = "/run/user/7", .is_root = false};
    CHECK(default_socket(environment) == "/tmp/a.sock");
    CHECK(sockets_to_try(environment) == std::vector<std::string>{"/tmp/a.sock"});
}

TEST_CASE("socket path: an ordinary user's daemon listens in XDG_RUNTIME_DIR") {
    CHECK(default_socket({.xdg_runtime_dir = "/run/user/7"}) == "/run/user/7/muster.sock");
    CHECK(default_socket({.muster_api = "", .xdg_runtime_dir = "/run/user/7"}) ==
          "/run/user/7/muster.sock");
}

TEST_CASE("socket path: root, or a user without XDG_RUNTIME_DIR, uses the system socket") {
    CHECK(default_socket({.xdg_runtime_dir = "/run/user/0", .is_root = true}) == system_socket);
    CHECK(default_socket({}) == system_socket);
    CHECK(default_socket({.xdg_runtime_dir = ""}) == system_socket);
}

TEST_CASE("socket path: a client tries the user's socket, then the system socket") {
    CHECK(sockets_to_try({.xdg_runtime_dir = "/run/user/7"}) ==
          std::vector<std::string>{"/run/user/7/muster.sock", system_socket});
    CHECK(sockets_to_try({.is_root = true}) == std::vector<std::string>{system_socket});
}
