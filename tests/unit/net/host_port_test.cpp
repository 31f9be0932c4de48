#include "agent/platform/net/host_port.h"

#include <catch2/catch.hpp>

using namespace muster;

TEST_CASE("parse_host_port: accepts an IP address, a name or only a port") {
    const auto [text, shown, name] = GENERATE(table<std::string, std::string, std::string>({
        {"10.0.0.1", "10.0.0.1:7946", ""},
        {"::1", "[::1]:7946", ""},
        {"[::ffff:10.0.0.1]:0", "10.0.0.1:0", ""},
        {"Box.Example.org", "box.example.org:7946", "box.example.org"},
        {"1box:80", "1box:80", "1box"},
        {":8000", ":8000", ""},
    }));
    const Result<net::HostPort> address = net::parse_host_port(text, 7946);
    REQUIRE(address);
    CHECK(address->to_string() == shown);
    CHECK(address->name == name);
}

TEST_CASE("parse_host_port: does not take a mistyped address for a name") {
    const std::string text = GENERATE("", "7946", "10.0.1", "10.0.0.256:1", "a b", "[box]:1",
                                      "fe80::1%eth0", "http://box", "10.0.0.0/24");
    const Result<net::HostPort> address = net::parse_host_port(text, 7946);
    REQUIRE_FALSE(address);
    CHECK_THAT(address.error().text, Catch::Contains("'" + text + "' is not a"));
}

TEST_CASE("parse_host_port: names a bad port") {
    const std::string text = GENERATE(":", "box:x", "box:65536", "10.0.0.1:-1", "[::1]:x");
    const Result<net::HostPort> address = net::parse_host_port(text, 7946);
    REQUIRE_FALSE(address);
    CHECK_THAT(address.error().text, Catch::Contains("is not a port"));
}
