#include "agent/platform/net/mdns_link.h"

#include <catch2/catch.hpp>

using namespace muster;

TEST_CASE("choose_mdns_links: takes one address per usable interface and family") {
    const auto ip_of = [](const char* text) { return *Endpoint::parse(text, 0); };
    std::vector<net::HostAddress> own{
        {ip_of("127.0.0.1"), "lo", 8},          {ip_of("10.0.0.1"), "eth0", 24},
        {ip_of("10.0.5.1"), "eth0:1", 24},      {ip_of("10.0.1.1"), "eth1", 24},
        {ip_of("10.0.2.1"), "eth2", 24, false}, {ip_of("172.17.0.1"), "docker0", 16},
        {ip_of("fd00::1"), "eth0", 64}};
    net::classify(own);
    const auto links = [&](const char* bind, const char* advertised) {
        std::string text;
        for (const auto& link : net::choose_mdns_links(own, ip_of(bind), ip_of(advertised)))
            text += link.ip.ip_text() + " ";
        return text;
    };
    CHECK(links("::", "10.0.0.1") == "10.0.0.1 10.0.1.1 fd00::1 ");
    CHECK(links("0.0.0.0", "10.0.5.1") == "10.0.5.1 10.0.1.1 ");
    CHECK(links("0.0.0.0", "172.17.0.1") == "172.17.0.1 10.0.0.1 10.0.1.1 ");
    CHECK(links("10.0.1.1", "10.0.1.1") == "10.0.1.1 ");
    CHECK(links("127.0.0.2", "127.0.0.2") == "127.0.0.1 ");
}
