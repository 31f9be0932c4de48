#include "agent/platform/net/route.h"

#include <algorithm>
#include <catch2/catch.hpp>

#include "agent/platform/net/interfaces.h"

using namespace muster;
using net::AdvertiseFacts;
using net::AdvertiseReason;

namespace {

Endpoint at(const char* text) {
    return *Endpoint::parse(text, 0);
}

AdvertiseFacts facts(const char* bind) {
    AdvertiseFacts facts;
    facts.bind = *Endpoint::parse(bind, 7946);
    return facts;
}

net::AdvertiseChoice choose(const AdvertiseFacts& facts) {
    const Result<net::AdvertiseChoice> choice = net::choose_advertise(facts);
    REQUIRE(choice);
    return *choice;
}

// Returns a route with this source address to a neighbour.
net::Route from(const char* source) {
    return {at(source), at(source)};
}

}  // namespace

TEST_CASE("choose_advertise: uses the configured address, in 4-byte form") {
    AdvertiseFacts f = facts("0.0.0.0");
    f.configured = at("192.0.2.1");
    f.default_route_ipv4 = at("10.0.0.5");
    const auto choice = choose(f);
    CHECK(choice.reason == AdvertiseReason::Configured);
    CHECK(choice.endpoint == *Endpoint::parse("192.0.2.1:7946", 0));
    CHECK(choice.endpoint.ip().size() == 4);
    CHECK(choice.warning.empty());
}

TEST_CASE("choose_advertise: the configured port may differ from the bound port") {
    AdvertiseFacts f = facts("10.0.0.5");
    f.configured = at("192.0.2.1:17946");
    CHECK(choose(f).endpoint.to_string() == "192.0.2.1:17946");
}

TEST_CASE("choose_advertise: rejects a wildcard address") {
    AdvertiseFacts f = facts("0.0.0.0");
    f.configured = at(GENERATE("0.0.0.0", "::", "[::]:7946", "::ffff:0.0.0.0"));
    const Result<net::AdvertiseChoice> choice = net::choose_advertise(f);
    REQUIRE_FALSE(choice);
    CHECK(choice.error().text == "cannot advertise " + f.configured->ip_text() +
                                     ": other members cannot reach a wildcard address (use an "
                                     "address of this host, or omit --advertise)");
}

TEST_CASE("choose_advertise: uses a specific bind address, in 4-byte form") {
    AdvertiseFacts f = facts("10.0.0.5:8000");
    f.seed_routes = {from("10.1.0.5")};
    const auto choice = choose(f);
    CHECK(choice.reason == AdvertiseReason::Bound);
    CHECK(choice.endpoint.to_string() == "10.0.0.5:8000");
    CHECK(choice.endpoint.ip().size() == 4);
}

TEST_CASE("choose_advertise: a wildcard bind uses the route to the seeds, in 16-byte form") {
    AdvertiseFacts f = facts("0.0.0.0");
    f.seed_routes = {from("10.1.0.5"), from("10.2.0.5")};
    f.default_route_ipv4 = at("192.0.2.9");
    const auto choice = choose(f);
    CHECK(choice.reason == AdvertiseReason::SeedRoute);
    CHECK(choice.endpoint.plain().to_string() == "10.1.0.5:7946");
    CHECK(choice.endpoint.ip().size() == 16);
    CHECK(choice.endpoint == choice.endpoint.mapped());
}

TEST_CASE("choose_advertise: keeps the current address if a route to a seed uses it") {
    AdvertiseFacts f = facts("::");
    f.seed_routes = {from("2001:db8::5"), from("10.2.0.5")};
    f.current = at("10.2.0.5").mapped();
    CHECK(choose(f).endpoint.plain().to_string() == "10.2.0.5:7946");
    CHECK(choose(f).reason == AdvertiseReason::SeedRoute);
    f.current = at("10.3.0.5").mapped();
    CHECK(choose(f).endpoint.to_string() == "[2001:db8::5]:7946");
    f.seed_routes = {from("127.0.0.1"), from("10.2.0.5")};
    f.current = at("127.0.0.1").mapped();
    CHECK(choose(f).endpoint.plain().to_string() == "10.2.0.5:7946");
}

TEST_CASE("choose_advertise: falls back to the default route, an interface, then loopback") {
    AdvertiseFacts f = facts("0.0.0.0");
    f.own = {{at("127.0.0.1")}, {at("::1")}, {at("10.3.0.5")}};
    SECTION("default route") {
        f.default_route_ipv4 = at("192.0.2.9");
        const auto choice = choose(f);
        CHECK(choice.reason == AdvertiseReason::DefaultRoute);
        CHECK(choice.endpoint.plain().to_string() == "192.0.2.9:7946");
    }
    SECTION("interface") {
        const auto choice = choose(f);
        CHECK(choice.reason == AdvertiseReason::Interface);
        CHECK(choice.endpoint.plain().to_string() == "10.3.0.5:7946");
    }
    SECTION("only loopback") {
        f.own = {{at("127.0.0.1")}, {at("::1")}};
        const auto choice = choose(f);
        CHECK(choice.reason == AdvertiseReason::OnlyLoopback);
        CHECK(choice.endpoint.plain().to_string() == "127.0.0.1:7946");
        CHECK(choice.warning ==
              "only a loopback address was found: advertising 127.0.0.1:7946, which other hosts "
              "cannot reach (see --bind and --advertise)");
    }
}

TEST_CASE("choose_advertise: avoids loopback if any seed is remote") {
    AdvertiseFacts f = facts("0.0.0.0");
    // The first seed is this host's loopback address. The second is remote.
    f.seed_routes = {from("127.0.0.1"), from("10.1.0.5")};
    f.has_remote_seeds = true;
    CHECK(choose(f).endpoint.plain().to_string() == "10.1.0.5:7946");
    // The remote seed currently has no route.
    f.seed_routes = {from("127.0.0.1")};
    f.default_route_ipv4 = at("192.0.2.9");
    CHECK(choose(f).endpoint.plain().to_string() == "192.0.2.9:7946");
}

TEST_CASE("choose_advertise: uses loopback if every seed is local") {
    AdvertiseFacts f = facts("0.0.0.0");
    f.seed_routes = {from("127.0.0.1")};
    f.default_route_ipv4 = at("192.0.2.9");
    const auto choice = choose(f);
    CHECK(choice.endpoint.plain().to_string() == "127.0.0.1:7946");
    CHECK(choice.reason == AdvertiseReason::SeedRoute);
    CHECK(choice.warning.empty());
}

TEST_CASE("choose_advertise: warns when advertising loopback to other hosts") {
    AdvertiseFacts f = facts("127.0.0.1");
    f.has_remote_seeds = true;
    CHECK(choose(f).warning ==
          "advertising the loopback address 127.0.0.1:7946 to other hosts, which cannot reach it "
          "(see --bind and --advertise)");
    f.has_remote_seeds = false;
    CHECK(choose(f).warning.empty());
}

TEST_CASE("choose_advertise: an IPv4 bind ignores IPv6, but a dual-stack bind uses it") {
    AdvertiseFacts f = facts("0.0.0.0");
    f.seed_routes = {from("2001:db8::5")};
    f.default_route_ipv6 = at("2001:db8::5");
    f.default_route_ipv4 = at("192.0.2.9");
    f.has_remote_seeds = true;
    CHECK(choose(f).endpoint.plain().to_string() == "192.0.2.9:7946");
    f.bind = *Endpoint::parse("::", 7946);
    CHECK(choose(f).endpoint.to_string() == "[2001:db8::5]:7946");
    f.seed_routes.clear();
    CHECK(choose(f).reason == AdvertiseReason::DefaultRoute);
    CHECK(choose(f).endpoint.to_string() == "[2001:db8::5]:7946");
    f.default_route_ipv6.reset();
    CHECK(choose(f).endpoint.plain().to_string() == "192.0.2.9:7946");
}

TEST_CASE("source_toward: returns loopback for a loopback destination") {
    const auto source = net::source_toward(at("127.0.0.1:7946"));
    REQUIRE(source);
    CHECK(source->ip_text() == "127.0.0.1");
    CHECK_FALSE(net::source_toward(Endpoint{}));
}

TEST_CASE("own_addresses: includes loopback") {
    const auto own = net::own_addresses();
    CHECK(std::ranges::contains(own, at("127.0.0.1")));
}
