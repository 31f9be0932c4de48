// The choice of the advertised address on hosts that have several.
#include <catch2/catch.hpp>

#include "agent/platform/net/route.h"

using namespace muster;

namespace {

using Kind = net::HostAddress::Kind;

Endpoint ip(const char* text) {
    return *Endpoint::parse(text, 0);
}

// Returns the facts of an agent with the default bind.
net::AdvertiseFacts host_with(std::vector<net::HostAddress> addresses) {
    net::AdvertiseFacts facts;
    facts.bind = ip("[::]:7946");
    facts.prefer_ipv4 = true;
    net::classify(addresses);
    facts.own = std::move(addresses);
    return facts;
}

std::string chosen(const net::AdvertiseFacts& facts) {
    return net::choose_advertise(facts)->endpoint.ip_text();
}

// Returns a route with this source address to a neighbour.
net::Route from(const char* source) {
    return {ip(source), ip(source)};
}

}  // namespace

TEST_CASE("classify: recognises addresses that other hosts should not be given") {
    const auto [address, kind] = GENERATE(table<net::HostAddress, Kind>({
        {{ip("10.1.0.1"), "br0", 24}, Kind::Stable},
        {{ip("10.1.0.1"), "br-storage", 24}, Kind::Stable},
        {{ip("10.0.0.2"), "eth1", 24}, Kind::Stable},
        {{ip("10.0.2.1"), "eth0", 24}, Kind::Stable},
        {{ip("100.64.0.1"), "wg0", 32}, Kind::Stable},
        {{ip("10.0.1.9"), "eth0:1", 23}, Kind::Shared},
        {{ip("10.0.0.9"), "eth0", 32}, Kind::Shared},
        {{ip("10.9.0.1"), "lo", 32}, Kind::Shared},
        {{ip("10.96.0.1"), "kube-ipvs0", 32}, Kind::Shared},
        {{ip("172.17.0.1"), "docker0", 16}, Kind::Container},
        {{ip("172.18.0.1"), "br-0123456789ab", 16}, Kind::Container},
        {{ip("169.254.3.4"), "eth1", 16}, Kind::LinkLocal},
    }));
    CAPTURE(address.ip.ip_text(), address.interface);
    const net::AdvertiseFacts facts = host_with({{ip("10.0.0.1"), "eth0", 23}, address});
    CHECK(facts.own[0].kind == Kind::Stable);
    CHECK(facts.own[1].kind == kind);
}

TEST_CASE("choose_advertise: takes an unstable address only as a last resort, with a warning") {
    net::AdvertiseFacts facts = host_with({{ip("172.17.0.1"), "docker0", 16},
                                           {ip("10.9.0.1"), "lo", 32},
                                           {ip("10.1.0.1"), "eth1", 24, /*has_carrier=*/false},
                                           {ip("10.0.0.1"), "eth0", 24}});
    CHECK(chosen(facts) == "10.0.0.1");
    CHECK(net::choose_advertise(facts)->warning.empty());
    facts.own.resize(1);
    CHECK(chosen(facts) == "172.17.0.1");
    CHECK_THAT(net::choose_advertise(facts)->warning, Catch::Contains("container bridge"));
}

TEST_CASE("choose_advertise: replaces a route's temporary source with the stable address") {
    net::AdvertiseFacts facts = host_with(
        {{ip("fd00::abcd"), "eth0", 64, true, Kind::Temporary}, {ip("fd00::1"), "eth0", 64}});
    facts.default_route_ipv6 = ip("fd00::abcd");
    CHECK(chosen(facts) == "fd00::1");
    facts.seed_routes = {from("fd00::abcd")};
    facts.remembered = ip("fd00::abcd");
    CHECK(chosen(facts) == "fd00::1");
}

TEST_CASE("choose_advertise: the default bind uses IPv6 only where IPv4 does not work") {
    net::AdvertiseFacts facts =
        host_with({{ip("fd00::1"), "eth0", 64}, {ip("172.17.0.1"), "docker0", 16}});
    CHECK(chosen(facts) == "fd00::1");
    facts.default_route_ipv6 = ip("fd00::1");
    CHECK(chosen(facts) == "fd00::1");
    facts.own.push_back({ip("10.0.0.1"), "eth0", 24});
    CHECK(chosen(facts) == "10.0.0.1");
    facts.seed_routes = {from("fd00::1")};
    CHECK(chosen(facts) == "fd00::1");
    facts.seed_routes.push_back(from("10.0.0.1"));
    CHECK(chosen(facts) == "10.0.0.1");
}

TEST_CASE("choose_advertise: keeps the remembered address unless the seeds are elsewhere") {
    net::AdvertiseFacts facts = host_with(
        {{ip("10.0.0.1"), "eth0", 24}, {ip("10.5.0.1"), "eth0", 24}, {ip("10.1.0.1"), "eth1", 24}});
    facts.default_route_ipv4 = ip("10.1.0.1");
    facts.remembered = ip("10.0.0.99");
    CHECK(chosen(facts) == "10.1.0.1");
    facts.remembered = ip("10.0.0.1").mapped();
    CHECK(chosen(facts) == "10.0.0.1");
    facts.seed_routes = {from("10.1.0.1"), from("10.5.0.1")};
    CHECK(chosen(facts) == "10.0.0.1");
    facts.seed_routes = {from("10.1.0.1")};
    CHECK(chosen(facts) == "10.1.0.1");
}

TEST_CASE("choose_advertise: keeps an unstable remembered address only until the seeds resolve") {
    net::AdvertiseFacts facts =
        host_with({{ip("10.0.0.1"), "eth0", 24}, {ip("172.17.0.1"), "docker0", 16}});
    facts.default_route_ipv4 = ip("10.0.0.1");
    facts.remembered = ip("172.17.0.1");
    facts.seeds_pending = true;
    CHECK(chosen(facts) == "172.17.0.1");
    facts.seeds_pending = false;
    CHECK(chosen(facts) == "10.0.0.1");
}

TEST_CASE("choose_advertise: a default route is not a route to a seed") {
    net::AdvertiseFacts facts =
        host_with({{ip("198.51.100.3"), "eth0", 24}, {ip("10.0.0.3"), "wg0", 24}});
    facts.default_route_ipv4 = ip("198.51.100.3");
    facts.seed_routes = {{ip("192.0.2.1"), ip("198.51.100.3")}};
    CHECK(net::choose_advertise(facts)->reason == net::AdvertiseReason::DefaultRoute);
    facts.remembered = ip("10.0.0.3");
    CHECK(chosen(facts) == "10.0.0.3");
    facts.remembered = ip("198.51.100.3");
    facts.seed_routes.push_back({ip("10.0.0.1"), ip("10.0.0.3")});
    CHECK(chosen(facts) == "10.0.0.3");
    // A seed in the subnet of the default route's interface has a route of its own.
    facts.seed_routes = {{ip("198.51.100.1"), ip("198.51.100.3")}};
    CHECK(net::choose_advertise(facts)->reason == net::AdvertiseReason::SeedRoute);
}

TEST_CASE("choose_advertise: a seed behind the default route decides the address family") {
    net::AdvertiseFacts facts =
        host_with({{ip("10.0.0.1"), "eth0", 24}, {ip("fd00::1"), "eth0", 64}});
    facts.default_route_ipv4 = ip("10.0.0.1");
    facts.default_route_ipv6 = ip("fd00::1");
    facts.seed_routes = {{ip("fd99::1"), ip("fd00::1")}};
    CHECK(chosen(facts) == "fd00::1");
}

TEST_CASE("choose_advertise: a route to a member counts like a route to a seed") {
    net::AdvertiseFacts facts = host_with({{ip("198.51.100.3"), "eth0", 24},
                                           {ip("10.0.0.3"), "wg0", 24},
                                           {ip("172.17.0.1"), "docker0", 16}});
    facts.default_route_ipv4 = facts.remembered = ip("198.51.100.3");
    facts.has_members = true;
    facts.member_routes = {{ip("172.17.0.2"), ip("172.17.0.1")}};
    CHECK(chosen(facts) == "198.51.100.3");
    facts.member_routes.push_back({ip("10.0.0.1"), ip("10.0.0.3")});
    CHECK(chosen(facts) == "10.0.0.3");
    CHECK(net::choose_advertise(facts)->reason == net::AdvertiseReason::MemberRoute);
    // The previous address stays if some member is reached from it.
    facts.member_routes.push_back({ip("192.0.2.1"), ip("198.51.100.3")});
    CHECK(chosen(facts) == "198.51.100.3");
}

TEST_CASE("choose_advertise: learns a stable address from a join") {
    net::AdvertiseFacts facts = host_with({{ip("10.0.2.15"), "nat0", 24},
                                           {ip("192.168.56.1"), "eth1", 24},
                                           {ip("10.9.0.1"), "lo", 32},
                                           {ip("172.17.0.1"), "docker0", 16}});
    facts.default_route_ipv4 = facts.remembered = ip("10.0.2.15");
    facts.joined_at = {ip("192.168.56.1"), ip("10.0.2.15")};
    CHECK(chosen(facts) == "192.168.56.1");
    facts.joined_at = {ip("10.9.0.1"), ip("192.168.56.1")};
    CHECK(chosen(facts) == "192.168.56.1");
    facts.joined_at = {ip("172.17.0.1"), ip("172.17.0.1")};
    CHECK(chosen(facts) == "10.0.2.15");
}

TEST_CASE("choose_advertise: a configured port applies to the automatic address") {
    net::AdvertiseFacts facts = host_with({{ip("10.0.0.1"), "eth0", 24}});
    facts.configured = Endpoint().with_port(17946);
    CHECK(net::is_automatic(facts.bind, facts.configured));
    CHECK(net::choose_advertise(facts)->endpoint.to_string() == "10.0.0.1:17946");
    facts.bind = ip("10.0.0.2:7946");
    CHECK(net::choose_advertise(facts)->endpoint.to_string() == "10.0.0.2:17946");
}

TEST_CASE("choose_advertise: a member that has only a link-local address awaits its previous one") {
    const auto [previous, may_await, awaits] = GENERATE(table<const char*, bool, bool>({
        {"10.0.0.3", true, true},
        {"10.0.0.3", false, false},
        {"169.254.0.3", true, false},
        {"127.0.0.1", true, false},
    }));
    net::AdvertiseFacts facts = host_with({{ip("169.254.0.9"), "eth0", 16}});
    facts.bind = ip(GENERATE("[::]:7946", "169.254.0.9:7946"));
    CAPTURE(previous, may_await, facts.bind.to_string());
    facts.seed_routes = {{ip("10.0.0.1"), ip("169.254.0.9")}};
    facts.remembered = ip(previous).mapped();
    facts.may_await = may_await;
    CHECK(chosen(facts) == (awaits ? previous : "169.254.0.9"));
    CHECK((net::choose_advertise(facts)->reason == net::AdvertiseReason::Awaited) == awaits);
}

TEST_CASE("choose_advertise: awaits the previous IPv6 address only on the device that is bound") {
    const std::string device = GENERATE("eth0", "eth1");
    net::AdvertiseFacts facts =
        host_with({{ip("fd00::3"), "eth0", 64}, {ip("fd00::9"), device, 64}});
    facts.bind = ip("[fd00::9]:7946");
    facts.remembered = ip("fd00::3");
    facts.may_await = true;
    CHECK(chosen(facts) == (device == "eth0" ? "fd00::3" : "fd00::9"));
}
