#include "agent/net/route.h"

#include <algorithm>
#include <catch2/catch.hpp>

#include "agent/net/interfaces.h"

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
    f.toward_seeds = {at("10.1.0.5")};
    const auto choice = choose(f);
    CHECK(choice.reason == AdvertiseReason::Bound);
    CHECK(choice.endpoint.to_string() == "10.0.0.5:8000");
    CHECK(choice.endpoint.ip().size() == 4);
}

TEST_CASE("choose_advertise: a wildcard bind uses the route to the seeds, in 16-byte form") {
    AdvertiseFacts f = facts("0.0.0.0");
    f.toward_seeds = {at("10.1.0.5"), at("10.2.0.5")};
    f.default_route_ipv4 = at("192.0.2.9");
    const auto choice = choose(f);
    CHECK(choice.reason == AdvertiseReason::SeedRoute);
    CHECK(choice.endpoint.plain().to_string() == "10.1.0.5:7946");
    CHECK(choice.endpoint.ip().size() == 16);
    CHECK(choice.endpoint == choice.endpoint.mapped());
}

TEST_CASE("choose_advertise: keeps an address that routes to a seed until one responds") {
    AdvertiseFacts f = facts("::");
    f.toward_seeds = {at("2001:db8::5"), at("10.2.0.5")};
    f.current = at("10.2.0.5").mapped();
    CHECK(choose(f).endpoint.plain().to_string() == "10.2.0.5:7946");
    CHECK(choose(f).reason == AdvertiseReason::SeedRoute);
    f.current = at("10.3.0.5").mapped();
    CHECK(choose(f).endpoint.to_string() == "[2001:db8::5]:7946");
    f.toward_seeds = {at("127.0.0.1"), at("10.2.0.5")};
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
    f.toward_seeds = {at("127.0.0.1"), at("10.1.0.5")};
    f.has_remote_seeds = true;
    CHECK(choose(f).endpoint.plain().to_string() == "10.1.0.5:7946");
    // The remote seed currently has no route.
    f.toward_seeds = {at("127.0.0.1")};
    f.default_route_ipv4 = at("192.0.2.9");
    CHECK(choose(f).endpoint.plain().to_string() == "192.0.2.9:7946");
}

TEST_CASE("choose_advertise: uses loopback if every seed is local") {
    AdvertiseFacts f = facts("0.0.0.0");
    f.toward_seeds = {at("127.0.0.1")};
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
    f.toward_seeds = {at("2001:db8::5")};
    f.default_route_ipv6 = at("2001:db8::5");
    f.default_route_ipv4 = at("192.0.2.9");
    f.has_remote_seeds = true;
    CHECK(choose(f).endpoint.plain().to_string() == "192.0.2.9:7946");
    f.bind = *Endpoint::parse("::", 7946);
    CHECK(choose(f).endpoint.to_string() == "[2001:db8::5]:7946");
    f.toward_seeds.clear();
    CHECK(choose(f).reason == AdvertiseReason::DefaultRoute);
    CHECK(choose(f).endpoint.to_string() == "[2001:db8::5]:7946");
    f.default_route_ipv6.reset();
    CHECK(choose(f).endpoint.plain().to_string() == "192.0.2.9:7946");
}

TEST_CASE("AdvertiseTracker: switches only for a better reason or if the address is gone") {
    struct Row {
        AdvertiseReason reason;
        const char* now;
        AdvertiseReason next_reason;
        const char* next;
        bool moves;
    };
    using enum AdvertiseReason;
    // This host has 10.0.0.5 and 10.0.0.6; 10.0.0.4 is gone.
    const std::vector<Endpoint> own{at("127.0.0.1"), at("10.0.0.5"), at("10.0.0.6")};
    const auto row = GENERATE(values<Row>({
        {SeedRoute, "10.0.0.5", SeedRoute, "10.0.0.5", false},
        {SeedRoute, "10.0.0.5", SeedRoute, "10.0.0.6", false},
        {SeedRoute, "10.0.0.5", DefaultRoute, "10.0.0.6", false},
        {SeedRoute, "127.0.0.1", SeedRoute, "10.0.0.6", true},
        {SeedRoute, "127.0.0.1", DefaultRoute, "10.0.0.6", false},
        {DefaultRoute, "10.0.0.5", SeedRoute, "10.0.0.6", true},
        {Interface, "10.0.0.5", DefaultRoute, "10.0.0.6", true},
        {OnlyLoopback, "127.0.0.1", Interface, "10.0.0.6", true},
        {SeedRoute, "10.0.0.4", SeedRoute, "10.0.0.6", true},
        {SeedRoute, "10.0.0.4", Interface, "10.0.0.6", false},
        {Interface, "10.0.0.4", Interface, "10.0.0.6", true},
        {SeedRoute, "10.0.0.4", OnlyLoopback, "127.0.0.1", false},
    }));
    CAPTURE(row.now, row.next);
    net::AdvertiseTracker followed;
    followed.adopt({at(row.now).mapped(), row.reason, {}});
    CHECK(followed.poll({at(row.next).mapped(), row.next_reason, {}}, own) == row.moves);
}

TEST_CASE("AdvertiseTracker: a brief interface outage causes no permanent switch") {
    using enum AdvertiseReason;
    const net::AdvertiseChoice home{at("10.0.0.5").mapped(), SeedRoute, {}};
    const net::AdvertiseChoice other{at("192.168.1.5").mapped(), SeedRoute, {}};
    const net::AdvertiseChoice third{at("172.17.0.1").mapped(), SeedRoute, {}};
    const std::vector<Endpoint> both{at("10.0.0.5"), at("192.168.1.5")};
    const std::vector<Endpoint> one{at("192.168.1.5")};
    net::AdvertiseTracker followed;
    followed.adopt(home);
    CHECK(followed.poll(other, one));
    CHECK_FALSE(followed.poll(home, both));
    SECTION("returns to the original address after three polls") {
        CHECK_FALSE(followed.poll(home, both));
        CHECK(followed.poll(home, both));
        CHECK(followed.choice().endpoint == home.endpoint);
        for (int i = 0; i < 10; ++i)
            CHECK_FALSE(followed.poll(other, both));
    }
    SECTION("switches to a new address on the original network") {
        const net::AdvertiseChoice leased{at("10.0.0.9").mapped(), SeedRoute, {}};
        const std::vector<Endpoint> now{at("10.0.0.9"), at("192.168.1.5")};
        CHECK_FALSE(followed.poll(leased, now));
        CHECK_FALSE(followed.poll(leased, now));
        CHECK(followed.poll(leased, now));
        for (int i = 0; i < 10; ++i)
            CHECK_FALSE(followed.poll(other, now));
    }
    SECTION("ignores an address with a weaker reason") {
        const net::AdvertiseChoice worse{at("172.17.0.1").mapped(), DefaultRoute, {}};
        for (int i = 0; i < 10; ++i)
            CHECK_FALSE(followed.poll(worse, {at("192.168.1.5"), at("172.17.0.1")}));
    }
    SECTION("ignores a flapping address") {
        for (int i = 0; i < 10; ++i) {
            CHECK_FALSE(followed.poll(other, one));
            CHECK_FALSE(followed.poll(home, both));
        }
    }
    SECTION("remembers the original address after a second outage") {
        const std::vector<Endpoint> all{at("10.0.0.5"), at("192.168.1.5"), at("172.17.0.1")};
        CHECK(followed.poll(third, {at("172.17.0.1")}));
        CHECK_FALSE(followed.poll(home, all));
        CHECK_FALSE(followed.poll(other, all));
        for (int i = 0; i < 2; ++i)
            CHECK_FALSE(followed.poll(home, all));
        CHECK(followed.poll(home, all));
    }
}

TEST_CASE("AdvertiseTracker: keeps an address that turns out to route to a seed") {
    using enum AdvertiseReason;
    const std::vector<Endpoint> both{at("10.0.0.5"), at("10.8.0.5")};
    net::AdvertiseTracker followed;
    followed.adopt(
        {at("10.0.0.5").mapped(), DefaultRoute, {}});  // the seed's name is not resolved yet
    CHECK_FALSE(followed.poll({at("10.0.0.5").mapped(), SeedRoute, {}}, both));
    CHECK(followed.choice().reason == SeedRoute);
    for (int i = 0; i < 10; ++i)
        CHECK_FALSE(followed.poll({at("10.8.0.5").mapped(), SeedRoute, {}}, both));
}

TEST_CASE("AdvertiseTracker: waits a minute before switching if there is no route") {
    using enum AdvertiseReason;
    net::AdvertiseTracker followed;
    followed.adopt({at("10.0.0.5").mapped(), DefaultRoute, {}});
    const net::AdvertiseChoice docker{at("172.17.0.1").mapped(), Interface, {}};
    for (int i = 0; i < 5; ++i)
        CHECK_FALSE(followed.poll(docker, {at("172.17.0.1")}));
    CHECK(followed.poll(docker, {at("172.17.0.1")}));
    CHECK(followed.poll({at("10.0.0.5").mapped(), DefaultRoute, {}}, {at("10.0.0.5")}));
}

TEST_CASE("source_toward: returns loopback for a loopback destination") {
    const auto source = net::source_toward(at("127.0.0.1:7946"));
    REQUIRE(source);
    CHECK(source->ip_text() == "127.0.0.1");
    CHECK_FALSE(net::source_toward(Endpoint{}));
}

TEST_CASE("own_addresses: includes loopback") {
    const auto own = net::own_addresses();
    CHECK(std::find(own.begin(), own.end(), at("127.0.0.1")) != own.end());
}
