#include "agent/platform/net/error_text.h"

#include <catch2/catch.hpp>

using namespace muster;

namespace {

std::string bind_text(const char* address, std::errc error) {
    return net::bind_error_text(*Endpoint::parse(address, 7946), std::make_error_code(error));
}

std::string dial_text(std::errc error) {
    return net::dial_error_text(std::make_error_code(error));
}

}  // namespace

TEST_CASE("Network errors: a bind error includes a hint") {
    CHECK(bind_text("0.0.0.0", std::errc::address_in_use) ==
          "cannot bind 0.0.0.0:7946: address already in use (is another musterd or serf running? "
          "see --bind)");
    CHECK(bind_text("10.9.9.9", std::errc::address_not_available) ==
          "cannot bind 10.9.9.9:7946: cannot assign requested address (10.9.9.9 is not an address "
          "of this host; see --bind)");
    CHECK(bind_text("10.0.0.1:80", std::errc::permission_denied) ==
          "cannot bind 10.0.0.1:80: permission denied (ports below 1024 need root or "
          "CAP_NET_BIND_SERVICE; see --bind)");
    CHECK(bind_text("::", std::errc::address_family_not_supported) ==
          "cannot bind [::]:7946: address family not supported by protocol (this host has no IPv6; "
          "see --bind)");
    CHECK(bind_text("10.0.0.1", std::errc::no_buffer_space) ==
          "cannot bind 10.0.0.1:7946: no buffer space available (see --bind)");
}

TEST_CASE("Network errors: a dial error includes a hint") {
    CHECK(dial_text(std::errc::connection_refused) ==
          "connection refused (is musterd or serf running there?)");
    CHECK(dial_text(std::errc::host_unreachable) ==
          "no route to host (check the address and the route to it)");
    CHECK(dial_text(std::errc::network_unreachable) ==
          "network is unreachable (check the address and the route to it)");
    CHECK(dial_text(std::errc::connection_reset) ==
          "the connection was closed without a response (check that both agents use the same label "
          "and key)");
    CHECK(
        dial_text(std::errc::address_not_available) ==
        "cannot assign requested address (this agent's bind address no longer exists; see --bind)");
}
