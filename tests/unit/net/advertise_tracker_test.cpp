// When a running agent changes its advertised address.
#include <catch2/catch.hpp>
#include <utility>

#include "agent/platform/net/route.h"

using namespace muster;

namespace {

Endpoint parse_ip(const char* text) {
    return *Endpoint::parse(text, 0);
}

// A host with a public interface, which has the default route, and a tunnel to 10.0.0.1.
class TunnelHost {
public:
    TunnelHost() {
        facts.bind = parse_ip("[::]:7946");
        facts.prefer_ipv4 = true;
        facts.has_remote_seeds = true;
        add("127.0.0.1", "lo");
        add("198.51.100.3", "eth0");
        add("10.0.0.3", "wg0");
    }

    void add(const char* ip, const char* interface) {
        addresses_.push_back({parse_ip(ip), interface, 24});
    }
    void remove(const char* ip) {
        std::erase_if(addresses_,
                      [&](const net::HostAddress& own) { return own.ip == parse_ip(ip); });
    }

    // These return the advertised address.
    std::string start() {
        observe();
        tracker_.reset(facts, *net::choose_advertise(facts));
        return tracker_.choice().endpoint.ip_text();
    }
    std::string update(const char* answered_at = nullptr) {
        observe();
        facts.answered_at =
            answered_at != nullptr ? std::optional(parse_ip(answered_at)) : std::nullopt;
        const Endpoint before = tracker_.choice().endpoint;
        const bool has_changed = tracker_.update(facts);
        const Endpoint after = tracker_.choice().endpoint;
        CHECK(has_changed == (after != before));
        CHECK(after == after.with_port(7946).mapped());
        return after.ip_text();
    }

    void start_and_join() {
        REQUIRE(start() == "10.0.0.3");
        members = {parse_ip("10.0.0.1")};
        facts.has_contact = true;
    }
    std::vector<Endpoint> members_to_ask() const { return tracker_.members_to_ask(facts); }

    net::AdvertiseFacts facts;
    std::vector<Endpoint> seeds{parse_ip("10.0.0.1")};
    std::vector<Endpoint> members;

private:
    void observe() {
        facts.own = addresses_;
        net::classify(facts.own);
        facts.default_route_ipv4.reset();
        for (const net::HostAddress& own : addresses_)
            if (own.interface == "eth0" && own.ip.is_ipv4())
                facts.default_route_ipv4 = own.ip;
        facts.seed_routes = routes_to(seeds);
        facts.member_routes = routes_to(members);
        facts.has_members = !members.empty();
        facts.current = tracker_.choice().endpoint;
    }

    std::vector<net::Route> routes_to(const std::vector<Endpoint>& peers) const {
        std::vector<net::Route> routes;
        for (const Endpoint& peer : peers) {
            std::optional<Endpoint> source = facts.default_route_ipv4;
            for (const net::HostAddress& own : addresses_)
                if (own.contains(peer))
                    source = own.ip;
            if (source)
                routes.push_back({peer, *source});
        }
        return routes;
    }

    std::vector<net::HostAddress> addresses_;
    net::AdvertiseTracker tracker_;
};

}  // namespace

TEST_CASE("AdvertiseTracker: keeps a lost address while no member answers elsewhere") {
    TunnelHost host;
    host.start_and_join();
    CHECK(host.update() == "10.0.0.3");
    CHECK(host.members_to_ask().empty());
    host.remove("10.0.0.3");
    host.seeds.push_back(parse_ip("198.51.100.1"));
    for (int i = 0; i < 10; ++i)
        CHECK(host.update() == "10.0.0.3");
    CHECK(host.members_to_ask() == host.members);
}

TEST_CASE("AdvertiseTracker: moves to the interface on which a member answers") {
    TunnelHost host;
    host.start_and_join();
    host.remove("10.0.0.3");
    REQUIRE(host.update("198.51.100.3") == "198.51.100.3");
    CHECK(host.members_to_ask().empty());
    SECTION("returns at once when the old address is back") {
        host.members.push_back(parse_ip("198.51.100.1"));
        host.add("10.0.0.3", "wg0");
        CHECK(host.update() == "10.0.0.3");
        CHECK(host.update("198.51.100.3") == "10.0.0.3");
    }
    SECTION("returns after a second move") {
        host.remove("198.51.100.3");
        host.add("192.168.1.3", "wlan0");
        CHECK(host.update("192.168.1.3") == "192.168.1.3");
        host.add("10.0.0.3", "wg0");
        host.add("198.51.100.3", "eth0");
        CHECK(host.update() == "10.0.0.3");
        CHECK(host.update() == "10.0.0.3");
    }
    SECTION("needs an answer to take a new address of the old interface") {
        host.add("10.0.0.9", "wg0");
        CHECK(host.update() == "198.51.100.3");
        CHECK(host.members_to_ask() == host.members);
        CHECK(host.update("10.0.0.9") == "10.0.0.9");
    }
}

TEST_CASE("AdvertiseTracker: stays while a route to a member uses its interface") {
    TunnelHost host;
    host.start_and_join();
    host.members.push_back(parse_ip("198.51.100.1"));
    CHECK(host.update("198.51.100.3") == "10.0.0.3");
    host.members = {parse_ip("198.51.100.1")};
    CHECK(host.update() == "10.0.0.3");
    CHECK(host.update("198.51.100.3") == "198.51.100.3");
}

TEST_CASE("AdvertiseTracker: ignores an answer on a container bridge or on loopback") {
    TunnelHost host;
    host.add("172.17.0.1", "docker0");
    host.start_and_join();
    host.members = {parse_ip("172.17.0.2")};
    CHECK(host.update("172.17.0.1") == "10.0.0.3");
    host.remove("10.0.0.3");
    CHECK(host.update("172.17.0.1") == "10.0.0.3");
    CHECK(host.update("127.0.0.1") == "10.0.0.3");
    CHECK(host.members_to_ask().empty());
}

TEST_CASE("AdvertiseTracker: takes a new address of the same link without an answer") {
    const auto [ip, interface, is_taken] = GENERATE(table<const char*, const char*, bool>({
        {"10.0.0.9", "wg0", true},
        {"10.5.0.9", "wg0", true},
        {"10.0.0.9", "wg1", true},
        {"10.5.0.9", "wg1", false},
        {"169.254.0.9", "wg0", false},
        {"fd00::9", "wg0", false},
    }));
    CAPTURE(ip, interface);
    TunnelHost host;
    host.start_and_join();
    host.remove("10.0.0.3");
    CHECK(host.update() == "10.0.0.3");
    host.add(ip, interface);
    CHECK(host.update() == (is_taken ? ip : "10.0.0.3"));
}

TEST_CASE("AdvertiseTracker: a host that boots before its tunnel moves to it") {
    TunnelHost host;
    host.remove("10.0.0.3");
    const char* const tunnel = GENERATE("10.0.0.3", "10.0.0.9");
    const bool is_restart_without_seeds = GENERATE(false, true);
    if (is_restart_without_seeds) {
        host.members = std::exchange(host.seeds, {});
        host.facts.remembered = parse_ip("10.0.0.3");
    }
    CHECK(host.start() == "198.51.100.3");
    CHECK(host.update() == "198.51.100.3");
    host.add(tunnel, "wg0");
    CHECK(host.update() == tunnel);
}

TEST_CASE("AdvertiseTracker: an answer corrects a wrong saved address") {
    TunnelHost host;
    host.remove("10.0.0.3");
    host.members = host.seeds;
    host.facts.remembered = parse_ip("198.51.100.3");
    CHECK(host.start() == "198.51.100.3");
    host.add("10.0.0.3", "wg0");
    CHECK(host.update() == "198.51.100.3");
    CHECK(host.members_to_ask() == host.members);
    CHECK(host.update("10.0.0.3") == "10.0.0.3");
}

TEST_CASE("AdvertiseTracker: an agent without members follows the routes") {
    TunnelHost host;
    REQUIRE(host.start() == "10.0.0.3");
    SECTION("to another interface and back") {
        host.remove("10.0.0.3");
        CHECK(host.update() == "198.51.100.3");
        host.add("10.0.0.3", "wg0");
        CHECK(host.update() == "10.0.0.3");
    }
    SECTION("but not for a weaker reason") {
        host.seeds.clear();
        CHECK(host.update() == "10.0.0.3");
    }
    SECTION("but not to loopback or IPv6") {
        host.remove("10.0.0.3");
        host.remove("198.51.100.3");
        CHECK(host.update() == "10.0.0.3");
        host.add("fd00::3", "eth0");
        CHECK(host.update() == "10.0.0.3");
    }
}

TEST_CASE("AdvertiseTracker: leaves loopback when a peer is on another host") {
    TunnelHost host;
    host.seeds = {parse_ip("127.0.0.1")};
    host.facts.has_remote_seeds = false;
    host.facts.has_contact = true;
    CHECK(host.start() == "127.0.0.1");
    CHECK(host.update() == "127.0.0.1");
    host.members = {parse_ip("192.0.2.1")};
    CHECK(host.update() == "198.51.100.3");
}

TEST_CASE("AdvertiseTracker: a member that boots before its network keeps its address") {
    TunnelHost host;
    host.remove("10.0.0.3");
    host.remove("198.51.100.3");
    const bool have_members_left = GENERATE(false, true);
    if (!have_members_left)
        host.members = host.seeds;
    host.seeds.clear();
    host.facts.remembered = parse_ip("10.0.0.3");
    host.facts.may_await = true;
    CHECK(host.start() == "10.0.0.3");
    host.add("172.17.0.1", "docker0");
    host.add("169.254.0.9", "eth1");
    host.add("fd00::3", "eth1");
    CHECK(host.update() == "10.0.0.3");
    SECTION("until it has a lease") {
        const char* const lease = GENERATE("10.0.0.3", "10.0.0.9", "192.168.1.3");
        host.add(lease, "eth1");
        CHECK(host.update() == lease);
    }
    SECTION("until the other family leads to a seed") {
        host.seeds = {parse_ip("fd00::1")};
        CHECK(host.update() == "fd00::3");
    }
    SECTION("until a peer joins in the other family") {
        host.facts.joined_at = {parse_ip("fd00::3")};
        CHECK(host.update() == "fd00::3");
    }
    SECTION("until the wait ends, and returns to it later") {
        host.facts.may_await = false;
        CHECK(host.update() == "fd00::3");
        host.add("10.0.0.3", "eth1");
        CHECK(host.update() == "10.0.0.3");
    }
}

TEST_CASE("AdvertiseTracker: a lone host ends at its best address, whichever comes first") {
    TunnelHost host;
    host.remove("10.0.0.3");
    host.remove("198.51.100.3");
    host.seeds.clear();
    CHECK(host.start() == "127.0.0.1");
    host.add("172.17.0.1", "docker0");
    CHECK(host.update() == "172.17.0.1");
    if (GENERATE(false, true)) {
        host.add("fd00::3", "eth1");
        host.facts.default_route_ipv6 = parse_ip("fd00::3");
        CHECK(host.update() == "fd00::3");
    }
    host.add("10.0.0.3", "eth1");
    CHECK(host.update() == "10.0.0.3");
    host.add("10.5.0.3", "eth2");
    host.add("fd05::3", "eth2");
    CHECK(host.update() == "10.0.0.3");
}

TEST_CASE("AdvertiseTracker: a link-local address does not end a member's wait for its lease") {
    TunnelHost host;
    host.remove("10.0.0.3");
    host.remove("198.51.100.3");
    host.members = host.seeds;
    host.facts.remembered = parse_ip("10.0.0.3");
    host.facts.may_await = true;
    host.add("169.254.0.9", "eth0");  // with a default route
    SECTION("but the lease does") {
        CHECK(host.start() == "10.0.0.3");
        CHECK(host.update() == "10.0.0.3");
        host.add("10.0.0.9", "eth0");
        CHECK(host.update() == "10.0.0.9");
    }
    SECTION("but is used after the wait, until the lease arrives") {
        CHECK(host.start() == "10.0.0.3");
        host.facts.may_await = false;
        CHECK(host.update() == "169.254.0.9");
        host.facts.has_contact = true;
        host.add("10.0.0.3", "eth0");
        CHECK(host.update() == "10.0.0.3");
    }
    SECTION("unless its previous address was link-local too") {
        host.facts.remembered = parse_ip("169.254.0.3");
        host.members = {parse_ip("169.254.0.1")};
        host.seeds.clear();
        CHECK(host.start() == "169.254.0.9");
    }
}

namespace {

// A member at 2001:db8:a::3, whose peer is in the same subnet.
class Ipv6Host {
public:
    using Kind = net::HostAddress::Kind;
    static constexpr const char* first = "2001:db8:a::3";

    Ipv6Host() {
        facts_.bind = parse_ip("[::]:7946");
        facts_.has_members = facts_.has_contact = true;
        set(first, Kind::Stable);
        facts_.member_routes = {{parse_ip("2001:db8:a::1"), parse_ip(first)}};
        tracker_.reset(facts_, *net::choose_advertise(facts_));
    }

    // A deprecated address is of the kind Temporary.
    void set(const char* ip, Kind kind, const char* interface = "eth0") {
        remove(ip);
        facts_.own.push_back({parse_ip(ip), interface, 64, /*has_carrier=*/true, kind});
    }
    void remove(const char* ip) {
        std::erase_if(facts_.own,
                      [&](const net::HostAddress& own) { return own.ip == parse_ip(ip); });
    }
    // Updates the tracker once a second, and returns the advertised address.
    std::string after(int seconds) {
        for (int i = 0; i < seconds; ++i) {
            facts_.now += std::chrono::seconds(1);
            tracker_.update(facts_);
        }
        return tracker_.choice().endpoint.ip_text();
    }

private:
    net::AdvertiseFacts facts_;
    net::AdvertiseTracker tracker_;
};

}  // namespace

TEST_CASE("AdvertiseTracker: leaves a deprecated address for the new prefix") {
    using Kind = Ipv6Host::Kind;
    Ipv6Host host;
    host.set("fd00::3", Kind::Stable);
    host.set("2001:db8:b::abcd", Kind::Temporary);
    host.set("2001:db8:b::3", Kind::Stable);
    CHECK(host.after(60) == Ipv6Host::first);
    host.set(Ipv6Host::first, Kind::Temporary);
    REQUIRE(host.after(15) == "2001:db8:b::3");
    SECTION("and returns when it is preferred again") {
        host.set(Ipv6Host::first, Kind::Stable);
        CHECK(host.after(1) == Ipv6Host::first);
    }
    SECTION("and does not return while it is deprecated") {
        host.set("2001:db8:b::3", Kind::Temporary);
        CHECK(host.after(1) == "2001:db8:b::3");
        CHECK(host.after(60) == "2001:db8:b::3");
    }
}

TEST_CASE("AdvertiseTracker: ignores short deprecations, however many there are") {
    using Kind = Ipv6Host::Kind;
    Ipv6Host host;
    host.set("2001:db8:b::3", Kind::Stable);
    for (int i = 0; i < 5; ++i) {
        host.set(Ipv6Host::first, Kind::Temporary);
        CHECK(host.after(4) == Ipv6Host::first);
        host.set(Ipv6Host::first, Kind::Stable);
        CHECK(host.after(1) == Ipv6Host::first);
    }
}

TEST_CASE("AdvertiseTracker: only a stable global address of its link succeeds a global one") {
    using Kind = Ipv6Host::Kind;
    const auto [ip, kind, interface] = GENERATE(table<const char*, Kind, const char*>({
        {"2001:db8:b::abcd", Kind::Temporary, "eth0"},
        {"2001:db8:b::80", Kind::Shared, "eth0"},
        {"fd00::3", Kind::Stable, "eth0"},
        {"10.0.0.3", Kind::Stable, "eth0"},
        {"2001:db8:c::3", Kind::Stable, "eth1"},
    }));
    CAPTURE(ip);
    Ipv6Host host;
    host.set(ip, kind, interface);
    host.set(Ipv6Host::first, Kind::Temporary);
    CHECK(host.after(60) == Ipv6Host::first);
    if (GENERATE(false, true))
        host.remove(Ipv6Host::first);
    CHECK(host.after(60) == Ipv6Host::first);
    host.set("2001:db8:b::3", Kind::Stable);
    CHECK(host.after(1) == "2001:db8:b::3");
}
