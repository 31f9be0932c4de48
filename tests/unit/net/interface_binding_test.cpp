#include "agent/platform/net/interface_binding.h"

#include <algorithm>
#include <catch2/catch.hpp>

using namespace muster;

TEST_CASE("InterfaceBinding: takes a better address unless that disturbs a working cluster") {
    const auto [bound, added, peer, has_contact, moves] =
        GENERATE(table<std::string, std::string, std::string, bool, bool>({
            {"fd00::3", "10.0.0.3", "10.0.0.1", false, true},
            {"fd00::3", "10.0.0.3", "10.0.0.1", true, true},
            {"fd00::3", "10.0.0.3", "", false, true},
            {"fd00::3", "10.0.0.3", "", true, false},
            {"fd00::3", "10.0.0.3", "fd00::1", false, false},
            {"fd00::3", "169.254.0.3", "10.0.0.1", false, false},
            {"169.254.0.3", "10.0.0.3", "10.0.0.1", false, true},
            {"169.254.0.3", "10.0.0.3", "169.254.0.1", true, false},
            {"169.254.0.3", "fd00::3", "10.0.0.1", false, false},
            {"10.0.0.3", "10.5.0.3", "", false, false},
            {"10.0.0.3", "fd00::3", "fd00::1", false, false},
        }));
    CAPTURE(bound, added, peer, has_contact);
    const auto ip = [](const std::string& text) { return *Endpoint::parse(text, 0); };
    std::vector<net::HostAddress> own{
        {ip("192.0.2.3"), "eth1", 24}, {ip(added), "eth0", 24}, {ip(bound), "eth0", 24}};
    net::classify(own);
    net::InterfaceBinding binding{"eth0", /*prefer_ipv4=*/true, own.back()};
    binding.bound.has_carrier = GENERATE(false, true);
    std::vector<Endpoint> peers;
    if (!peer.empty())
        peers.push_back(ip(peer));
    const net::HostAddress next =
        binding.replacement(own, peers, has_contact).value_or(binding.bound);
    CHECK(next.ip.ip_text() == (moves ? added : bound));
}

TEST_CASE("InterfaceBinding: replaces a lost address only on its cluster's network") {
    using Kind = net::HostAddress::Kind;
    const auto ip = [](const char* text) { return *Endpoint::parse(text, 0); };
    const net::HostAddress lease{ip("10.0.0.3"), "eth0", 24};
    const net::HostAddress stopgap{ip("169.254.0.3"), "eth0", 16, true, Kind::LinkLocal};
    const net::HostAddress ipv6{ip("2001:db8:a::3"), "eth0", 64};
    struct Change {
        net::HostAddress lost;
        net::HostAddress other;
        std::vector<Endpoint> peers;
        bool moves = false;
    };
    const std::vector<Change> changes{
        {lease, {ip("10.0.0.9"), "eth0", 24}, {ip("192.0.2.1")}, true},
        {lease, {ip("10.0.0.9"), "eth0", 24}, {}, true},
        {lease, {ip("10.0.0.9"), "eth1", 24}, {ip("10.0.0.1")}, false},
        {lease, {ip("10.0.0.80"), "eth0", 32}, {ip("10.0.0.1")}, false},  // a virtual IP
        {lease, {ip("10.5.0.3"), "eth0", 24}, {}, false},
        {lease, {ip("10.5.0.3"), "eth0", 24}, {ip("10.5.0.1"), ip("10.0.0.1")}, false},
        {lease, {ip("10.5.0.3"), "eth0", 24}, {ip("10.5.0.1"), ip("10.5.0.2")}, true},
        {lease, stopgap, {ip("169.254.0.1")}, false},
        {stopgap, lease, {ip("10.0.0.1")}, true},
        {ipv6, {ip("2001:db8:a::9"), "eth0", 64, true, Kind::Temporary}, {}, false},
        {ipv6, {ip("2001:db8:b::3"), "eth0", 64}, {ip("2001:db8:a::1")}, false},
    };
    const Change change = GENERATE_COPY(from_range(changes));
    const bool has_contact = GENERATE(false, true);
    CAPTURE(change.lost.ip.ip_text(), change.other.ip.ip_text(), change.peers.size(), has_contact);
    const net::InterfaceBinding binding{"eth0", /*prefer_ipv4=*/true, change.lost};
    std::vector<net::HostAddress> own{change.other};
    if (change.moves)  // a second subnet must not hide the new lease
        own.insert(own.begin(), {ip("10.9.0.3"), "eth0", 24});
    const net::HostAddress next =
        binding.replacement(own, change.peers, has_contact).value_or(binding.bound);
    CHECK(next.ip.ip_text() == (change.moves ? change.other : change.lost).ip.ip_text());
    own.push_back(change.lost);
    CHECK_FALSE(binding.replacement(own, change.peers, /*has_contact=*/true));
}

TEST_CASE("InterfaceBinding: keeps a deprecated address while members can reach it") {
    const auto ip = [](const char* text) { return *Endpoint::parse(text, 0); };
    std::vector<net::HostAddress> own{{ip("2001:db8:b::3"), "eth0", 64},
                                      {ip("2001:db8:a::3"), "eth0", 64}};
    const net::InterfaceBinding binding{"eth0", /*prefer_ipv4=*/true, own.back()};
    own.back().kind = net::HostAddress::Kind::Temporary;
    const std::vector<Endpoint> peers{ip("2001:db8:a::1")};
    CHECK_FALSE(binding.replacement(own, peers, /*has_contact=*/true));
}

TEST_CASE("InterfaceBinding: returns to its lease, but not to a virtual IP address") {
    const bool has_contact = GENERATE(false, true);
    const auto address = [](int host) {
        return net::HostAddress{*Endpoint::parse("10.0.0." + std::to_string(host), 0), "eth0", 24};
    };
    net::InterfaceBinding binding{"eth0", /*prefer_ipv4=*/true, address(2)};
    // Takes the last bytes of the addresses in the kernel's order, and returns the bound one's.
    const auto bound_among = [&](const std::vector<int>& hosts) {
        std::vector<net::HostAddress> own(hosts.size());
        std::ranges::transform(hosts, own.begin(), address);
        net::classify(own);
        for (int check = 0; check < 2; ++check) {
            binding.observe(own);
            if (const auto next = binding.replacement(own, {}, has_contact))
                binding.move_to(*next);
        }
        return static_cast<int>(binding.bound.ip.ip().back());
    };
    const auto check_brief_losses = [&](int lease) {
        for (int round = 0; round < 2; ++round) {
            CHECK(bound_among({lease, 100}) == lease);
            CHECK(bound_among({100}) == 100);
            CHECK(bound_among({100, lease}) == lease);
            CHECK(bound_among({lease}) == lease);
        }
    };
    check_brief_losses(2);
    SECTION("a new lease") {
        CHECK(bound_among({}) == 2);
    }
    SECTION("a new lease after the virtual address has stood in") {
        CHECK(bound_among({2, 100}) == 2);
        CHECK(bound_among({100}) == 100);
    }
    CHECK(bound_among({9}) == 9);
    check_brief_losses(9);
}

TEST_CASE("InterfaceBinding: does not return to a link-local or deprecated address") {
    using Kind = net::HostAddress::Kind;
    const auto ip = [](const char* text) { return *Endpoint::parse(text, 0); };
    const bool is_ipv4 = GENERATE(false, true);
    net::HostAddress former{ip(is_ipv4 ? "169.254.0.3" : "fd00::3"), "eth0", 16, true,
                            is_ipv4 ? Kind::LinkLocal : Kind::Stable};
    net::InterfaceBinding binding{"eth0", /*prefer_ipv4=*/true, former};
    binding.move_to({ip(is_ipv4 ? "10.0.0.3" : "fd00::9"), "eth0", 16});
    former.kind = is_ipv4 ? Kind::LinkLocal : Kind::Temporary;
    CHECK_FALSE(binding.replacement(std::vector{former, binding.bound}, {}, /*has_contact=*/true));
}
