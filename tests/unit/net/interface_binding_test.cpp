#include "agent/platform/net/interface_binding.h"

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
