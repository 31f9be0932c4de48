#include "agent/platform/net/advertise_address.h"

#include <algorithm>
#include <catch2/catch.hpp>

#include "agent/platform/net/interfaces.h"

using namespace muster;
using net::AdvertiseReason;

namespace {

Endpoint at(const char* text) {
    return *Endpoint::parse(text, 7946);
}

}  // namespace

TEST_CASE("AdvertiseAddress: recognises exactly the addresses at which this agent listens") {
    struct Row {
        const char* bind;
        const char* advertise;  // empty if not configured
        const char* endpoint;
        bool is_self;
    };
    const auto row = GENERATE(values<Row>({
        {"0.0.0.0", "", "127.0.0.1", true},
        {"0.0.0.0", "", "127.3.4.5", true},
        {"0.0.0.0", "", "::ffff:127.0.0.1", true},
        {"0.0.0.0", "", "127.0.0.1:7947", false},
        {"0.0.0.0", "", "192.0.2.1", false},
        {"127.0.0.1", "", "127.0.0.1", true},
        {"127.0.0.1", "", "127.0.0.2", false},
        {"127.0.0.1", "192.0.2.1:17946", "192.0.2.1:17946", true},
        {"127.0.0.1", "192.0.2.1:17946", "192.0.2.1", false},
    }));
    CAPTURE(row.bind, row.advertise, row.endpoint);
    std::optional<Endpoint> configured;
    if (*row.advertise != '\0')
        configured = at(row.advertise);
    net::AdvertiseAddress advertised(at(row.bind), configured);
    REQUIRE(advertised.choose());
    CHECK(advertised.is_self(at(row.endpoint)) == row.is_self);
}

TEST_CASE("AdvertiseAddress: excludes a seed name that resolves to this host") {
    using Endpoints = std::vector<Endpoint>;
    net::AdvertiseAddress advertised(at("198.51.100.1"), std::nullopt);
    REQUIRE(advertised.choose());
    const Endpoints hosts_file{at("127.0.1.1")};
    CHECK(advertised.exclude_self(hosts_file, /*is_name=*/true).empty());
    CHECK(advertised.exclude_self(hosts_file, /*is_name=*/false) == hosts_file);
    const Endpoints another_port{at("127.0.1.1:7947")};
    CHECK(advertised.exclude_self(another_port, /*is_name=*/true) == another_port);
    // One name resolves to all members.
    const Endpoints all{at("198.51.100.1"), at("198.51.100.2")};
    CHECK(advertised.exclude_self(all, /*is_name=*/true) == Endpoints{at("198.51.100.2")});
    // All agents are on this host, as in a test.
    net::AdvertiseAddress local(at("127.0.0.2"), std::nullopt);
    REQUIRE(local.choose());
    CHECK(local.exclude_self({at("127.0.0.1"), at("127.0.0.2")}, /*is_name=*/true) ==
          Endpoints{at("127.0.0.1")});
}

TEST_CASE("AdvertiseAddress: reports a non-local advertised address that is the only seed") {
    net::AdvertiseAddress copied(at("127.0.0.2"), at("192.0.2.1"));
    REQUIRE(copied.choose());
    CHECK_FALSE(copied.own_seed());
    copied.set_seeds({at("192.0.2.1"), at("127.0.0.2")});
    CHECK(copied.own_seed() == at("192.0.2.1"));
    copied.set_seeds({at("192.0.2.1"), at("192.0.2.9")});
    CHECK_FALSE(copied.own_seed());
    // The first host of a cluster may list itself as a seed.
    copied.set_seeds({at("127.0.0.2")});
    CHECK_FALSE(copied.own_seed());
}

TEST_CASE("AdvertiseAddress: ignores a seed that is this agent") {
    net::AdvertiseAddress advertised(at("0.0.0.0"), std::nullopt);
    advertised.set_seeds({at("127.0.0.1")});
    REQUIRE(advertised.choose());
    CHECK(advertised.choice().reason != AdvertiseReason::SeedRoute);
    // Another agent on this host does determine the address.
    advertised.set_seeds({at("127.0.0.1:7947")});
    advertised.refresh();
    CHECK(advertised.choice().reason == AdvertiseReason::SeedRoute);
    CHECK(advertised.choice().endpoint == at("127.0.0.1").mapped());
}

TEST_CASE("AdvertiseAddress: a restart ignores a previous address that peers cannot use") {
    net::AdvertiseAddress advertised(at("0.0.0.0"), std::nullopt);
    REQUIRE(advertised.choose());
    const Endpoint chosen = advertised.choice().endpoint;
    CHECK(advertised.restore(at("192.0.2.1").mapped()).endpoint == chosen);
    CHECK(advertised.restore(at("127.0.0.1").mapped()).endpoint == chosen);
    CHECK(advertised.restore(Endpoint()).endpoint == chosen);
}

TEST_CASE("AdvertiseAddress: a join from this host does not change the address") {
    net::AdvertiseAddress advertised(at("0.0.0.0"), std::nullopt);
    REQUIRE(advertised.choose());
    for (const Endpoint& own : net::own_addresses())
        CHECK_FALSE(advertised.record_join(own, own));
}

TEST_CASE("AdvertiseAddress: refresh reports only changes") {
    net::AdvertiseAddress advertised(at("0.0.0.0"), std::nullopt);
    advertised.set_seeds({at("127.0.0.1:7947")});
    REQUIRE(advertised.choose());
    CHECK_FALSE(advertised.refresh());
    advertised.set_seeds({at("127.0.0.2:7947")});
    // The source address is unchanged.
    CHECK_FALSE(advertised.refresh());
}

TEST_CASE("AdvertiseAddress: ignores members on this host") {
    net::AdvertiseAddress advertised(at("0.0.0.0"), std::nullopt);
    advertised.set_seeds({at("127.0.0.1:7947")});
    std::vector<net::KnownMember> members;
    for (const Endpoint& own : net::own_addresses())
        members.push_back({own.with_port(7948), /*is_live=*/true});
    advertised.set_members(members);
    REQUIRE(advertised.choose());
    CHECK(advertised.choice().endpoint == at("127.0.0.1").mapped());
}

TEST_CASE("AdvertiseAddress: a configured or bound address is not automatic") {
    CHECK_FALSE(net::AdvertiseAddress(at("127.0.0.1"), std::nullopt).is_automatic());
    CHECK_FALSE(net::AdvertiseAddress(at("0.0.0.0"), at("192.0.2.1")).is_automatic());
    CHECK(net::AdvertiseAddress(at("0.0.0.0"), std::nullopt).is_automatic());
    net::AdvertiseAddress specific(at("127.0.0.1"), std::nullopt);
    specific.set_seeds({at("127.0.0.1:7947")});
    REQUIRE(specific.choose());
    CHECK_FALSE(specific.refresh(at("127.0.0.2")));
}
