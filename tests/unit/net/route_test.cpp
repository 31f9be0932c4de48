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

TEST_CASE("what is configured is advertised, in the short form") {
    AdvertiseFacts f = facts("0.0.0.0");
    f.configured = at("192.0.2.1");
    f.default_route_ipv4 = at("10.0.0.5");
    const auto choice = choose(f);
    CHECK(choice.reason == AdvertiseReason::Configured);
    CHECK(choice.endpoint == *Endpoint::parse("192.0.2.1:7946", 0));
    CHECK(choice.endpoint.ip().size() == 4);
    CHECK(choice.warning.empty());
}

TEST_CASE("a configured port differs from the bound one, for whoever forwards it") {
    AdvertiseFacts f = facts("10.0.0.5");
    f.configured = at("192.0.2.1:17946");
    CHECK(choose(f).endpoint.to_string() == "192.0.2.1:17946");
}

TEST_CASE("a wildcard is never advertised") {
    AdvertiseFacts f = facts("0.0.0.0");
    f.configured = at(GENERATE("0.0.0.0", "::", "[::]:7946", "::ffff:0.0.0.0"));
    const Result<net::AdvertiseChoice> choice = net::choose_advertise(f);
    REQUIRE_FALSE(choice);
    CHECK(choice.error().text == "cannot advertise " + f.configured->ip_text() +
                                     ": other members cannot reach a wildcard address (use an "
                                     "address of this host, or omit --advertise)");
}

TEST_CASE("a specific bind address is advertised, in the short form") {
    AdvertiseFacts f = facts("10.0.0.5:8000");
    f.toward_seeds = {at("10.1.0.5")};
    const auto choice = choose(f);
    CHECK(choice.reason == AdvertiseReason::Bound);
    CHECK(choice.endpoint.to_string() == "10.0.0.5:8000");
    CHECK(choice.endpoint.ip().size() == 4);
}

TEST_CASE("with a wildcard bind the route to the seeds decides, in the reference's long form") {
    AdvertiseFacts f = facts("0.0.0.0");
    f.toward_seeds = {at("10.1.0.5"), at("10.2.0.5")};
    f.default_route_ipv4 = at("192.0.2.9");
    const auto choice = choose(f);
    CHECK(choice.reason == AdvertiseReason::SeedRoute);
    CHECK(choice.endpoint.plain().to_string() == "10.1.0.5:7946");
    CHECK(choice.endpoint.ip().size() == 16);
    CHECK(choice.endpoint == choice.endpoint.mapped());
}

TEST_CASE("what is told already stays while it is on the way to a seed, and none has answered") {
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

TEST_CASE("without seeds the default route decides, then any interface, then nothing is left") {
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

TEST_CASE("loopback is not advertised while a seed is elsewhere") {
    AdvertiseFacts f = facts("0.0.0.0");
    // The first seed is this host itself, by its loopback name; the second is another.
    f.toward_seeds = {at("127.0.0.1"), at("10.1.0.5")};
    f.has_remote_seeds = true;
    CHECK(choose(f).endpoint.plain().to_string() == "10.1.0.5:7946");
    // The other has no route at the moment.
    f.toward_seeds = {at("127.0.0.1")};
    f.default_route_ipv4 = at("192.0.2.9");
    CHECK(choose(f).endpoint.plain().to_string() == "192.0.2.9:7946");
}

TEST_CASE("loopback is advertised when every seed is on this host") {
    AdvertiseFacts f = facts("0.0.0.0");
    f.toward_seeds = {at("127.0.0.1")};
    f.default_route_ipv4 = at("192.0.2.9");
    const auto choice = choose(f);
    CHECK(choice.endpoint.plain().to_string() == "127.0.0.1:7946");
    CHECK(choice.reason == AdvertiseReason::SeedRoute);
    CHECK(choice.warning.empty());
}

TEST_CASE("advertising loopback to other hosts is warned of") {
    AdvertiseFacts f = facts("127.0.0.1");
    f.has_remote_seeds = true;
    CHECK(choose(f).warning ==
          "advertising the loopback address 127.0.0.1:7946 to other hosts, which cannot reach it "
          "(see --bind and --advertise)");
    f.has_remote_seeds = false;
    CHECK(choose(f).warning.empty());
}

TEST_CASE("an IPv4 socket advertises no IPv6 address, a dual-stack one does") {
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

TEST_CASE("a running agent moves only for a better reason, or when it must") {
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

TEST_CASE("a network card that was down for a moment moves nobody for good") {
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
    SECTION("it is told again once it has been back for three looks") {
        CHECK_FALSE(followed.poll(home, both));
        CHECK(followed.poll(home, both));
        CHECK(followed.choice().endpoint == home.endpoint);
        for (int i = 0; i < 10; ++i)
            CHECK_FALSE(followed.poll(other, both));
    }
    SECTION("so is one that its network gives in its place") {
        const net::AdvertiseChoice leased{at("10.0.0.9").mapped(), SeedRoute, {}};
        const std::vector<Endpoint> now{at("10.0.0.9"), at("192.168.1.5")};
        CHECK_FALSE(followed.poll(leased, now));
        CHECK_FALSE(followed.poll(leased, now));
        CHECK(followed.poll(leased, now));
        for (int i = 0; i < 10; ++i)
            CHECK_FALSE(followed.poll(other, now));
    }
    SECTION("but not one for which less speaks") {
        const net::AdvertiseChoice worse{at("172.17.0.1").mapped(), DefaultRoute, {}};
        for (int i = 0; i < 10; ++i)
            CHECK_FALSE(followed.poll(worse, {at("192.168.1.5"), at("172.17.0.1")}));
    }
    SECTION("one that comes and goes is not followed at each turn") {
        for (int i = 0; i < 10; ++i) {
            CHECK_FALSE(followed.poll(other, one));
            CHECK_FALSE(followed.poll(home, both));
        }
    }
    SECTION("it is still known after another was lost, too") {
        const std::vector<Endpoint> all{at("10.0.0.5"), at("192.168.1.5"), at("172.17.0.1")};
        CHECK(followed.poll(third, {at("172.17.0.1")}));
        CHECK_FALSE(followed.poll(home, all));
        CHECK_FALSE(followed.poll(other, all));
        for (int i = 0; i < 2; ++i)
            CHECK_FALSE(followed.poll(home, all));
        CHECK(followed.poll(home, all));
    }
}

TEST_CASE("an address that turns out to be on the way to a seed stays") {
    using enum AdvertiseReason;
    const std::vector<Endpoint> both{at("10.0.0.5"), at("10.8.0.5")};
    net::AdvertiseTracker followed;
    followed.adopt(
        {at("10.0.0.5").mapped(), DefaultRoute, {}});  // the seed's name is not looked up yet
    CHECK_FALSE(followed.poll({at("10.0.0.5").mapped(), SeedRoute, {}}, both));
    CHECK(followed.choice().reason == SeedRoute);
    for (int i = 0; i < 10; ++i)
        CHECK_FALSE(followed.poll({at("10.8.0.5").mapped(), SeedRoute, {}}, both));
}

TEST_CASE("without any route an agent waits for a minute before it tells another address") {
    using enum AdvertiseReason;
    net::AdvertiseTracker followed;
    followed.adopt({at("10.0.0.5").mapped(), DefaultRoute, {}});
    const net::AdvertiseChoice docker{at("172.17.0.1").mapped(), Interface, {}};
    for (int i = 0; i < 5; ++i)
        CHECK_FALSE(followed.poll(docker, {at("172.17.0.1")}));
    CHECK(followed.poll(docker, {at("172.17.0.1")}));
    CHECK(followed.poll({at("10.0.0.5").mapped(), DefaultRoute, {}}, {at("10.0.0.5")}));
}

TEST_CASE("towards loopback this host sends from loopback") {
    const auto source = net::source_toward(at("127.0.0.1:7946"));
    REQUIRE(source);
    CHECK(source->ip_text() == "127.0.0.1");
    CHECK_FALSE(net::source_toward(Endpoint{}));
}

TEST_CASE("this host's own addresses hold loopback") {
    const auto own = net::own_addresses();
    CHECK(std::find(own.begin(), own.end(), at("127.0.0.1")) != own.end());
}
