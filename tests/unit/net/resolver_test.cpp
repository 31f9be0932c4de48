#include "agent/platform/net/resolver.h"

#include <pthread.h>

#include <algorithm>
#include <catch2/catch.hpp>
#include <future>

#include "tests/unit/net/loop.h"

using namespace muster;

namespace {

std::vector<net::Resolved> resolve(net::AddressFamilies reach,
                                   const std::vector<std::string>& seeds,
                                   net::NameService names = {}) {
    test::Loop loop;
    net::Resolver resolver(loop.io, reach, 7946, std::move(names));
    std::vector<net::Resolved> all;
    bool done = false;
    resolver.resolve(seeds, [&](std::vector<net::Resolved> answers) {
        all = std::move(answers);
        done = true;
    });
    REQUIRE_FALSE(done);
    REQUIRE(loop.run_until([&] { return done; }));
    return all;
}

// Knows the hosts "one", "both" and "_plain._tcp", and the services "_good._tcp" and "_bad._tcp".
net::NameService fake_names() {
    return {[](const std::string& name) -> Result<std::vector<Endpoint>> {
                if (name == "both")
                    return std::vector{*Endpoint::parse("::1", 0),
                                       *Endpoint::parse("127.0.0.1", 0)};
                if (name == "one" || name == "_plain._tcp")
                    return std::vector{*Endpoint::parse("10.0.0.1", 0)};
                return Error{"no such host"};
            },
            [](const std::string& name) -> Result<std::vector<net::SrvRecord>> {
                if (name == "_good._tcp")
                    return std::vector<net::SrvRecord>{{"gone", 1}, {"one", 8001}};
                if (name == "_bad._tcp")
                    return std::vector<net::SrvRecord>{{"gone", 1}};
                return std::vector<net::SrvRecord>();
            }};
}

}  // namespace

TEST_CASE("Resolver: parses IP addresses without DNS and keeps the seeds' order") {
    const auto all = resolve({}, {"10.0.0.1", "n2/[2001:db8::2]:8000", "not a seed"});
    REQUIRE(all.size() == 3);
    CHECK(all[0].seed == "10.0.0.1");
    CHECK(all[0].endpoints == std::vector{*Endpoint::parse("10.0.0.1:7946", 0)});
    CHECK(all[1].endpoints == std::vector{*Endpoint::parse("[2001:db8::2]:8000", 0)});
    CHECK(all[2].endpoints.empty());
    CHECK(all[2].error ==
          "'not a seed' is not a seed (use HOST, HOST:PORT, an IP address or [IPV6]:PORT)");
}

TEST_CASE("Resolver: resolves a name and applies the port to each address") {
    const auto all = resolve({}, {"localhost:8000"});
    REQUIRE(all.size() == 1);
    CHECK(all[0].error.empty());
    const Endpoint v4 = *Endpoint::parse("127.0.0.1:8000", 0);
    const Endpoint v6 = *Endpoint::parse("[::1]:8000", 0);
    REQUIRE_FALSE(all[0].endpoints.empty());
    for (const Endpoint& endpoint : all[0].endpoints)
        CHECK((endpoint == v4 || endpoint == v6));
    CHECK(std::ranges::count(all[0].endpoints, v4) <= 1);
}

TEST_CASE("Resolver: rejects addresses in a family that is not bound") {
    const auto only_ipv4 = resolve({true, false}, {"2001:db8::1"});
    CHECK(only_ipv4[0].endpoints.empty());
    CHECK(only_ipv4[0].error ==
          "it has only IPv6 addresses, and this agent is bound to an IPv4 address (see --bind)");
    const auto only_ipv6 = resolve({false, true}, {"10.0.0.1"});
    CHECK(only_ipv6[0].error ==
          "it has only IPv4 addresses, and this agent is bound to an IPv6 address (see --bind)");
}

TEST_CASE("Resolver: a failed lookup does not affect other seeds") {
    // A label has at most 63 characters (RFC 1035 section 2.3.4), so this lookup fails without a
    // DNS query.
    const auto all = resolve({}, {std::string(64, 'a'), "10.0.0.1"});
    CHECK(all[0].endpoints.empty());
    CHECK_FALSE(all[0].error.empty());
    CHECK(all[1].endpoints.size() == 1);
}

TEST_CASE("Resolver: failing to start a lookup thread does not affect other seeds") {
    // This stack size exceeds the address space.
    pthread_attr_t before;
    REQUIRE(pthread_getattr_default_np(&before) == 0);
    pthread_attr_t huge;
    REQUIRE(pthread_attr_init(&huge) == 0);
    REQUIRE(pthread_attr_setstacksize(&huge, std::size_t{1} << 48U) == 0);
    REQUIRE(pthread_setattr_default_np(&huge) == 0);
    const auto all = resolve({}, {"localhost", "10.0.0.1"});
    REQUIRE(pthread_setattr_default_np(&before) == 0);
    REQUIRE(all.size() == 2);
    CHECK(all[0].endpoints.empty());
    CHECK(all[0].error.starts_with("cannot start a DNS lookup thread: "));
    CHECK(all[1].endpoints.size() == 1);
}

TEST_CASE("Resolver: does not call back after destruction") {
    test::Loop loop;
    bool done = false;
    {
        net::Resolver resolver(loop.io, {}, 7946);
        resolver.resolve({"10.0.0.1"}, [&](const auto&) { done = true; });
    }
    loop.poll();
    CHECK_FALSE(done);
}

TEST_CASE("Resolver: an SRV seed resolves to its targets at their ports") {
    const auto all =
        resolve({}, {"_good._tcp", "_bad._tcp", "_none._tcp", "_plain._tcp"}, fake_names());
    CHECK(all[0].endpoints == std::vector{*Endpoint::parse("10.0.0.1:8001", 0)});
    CHECK(all[0].error.empty());
    CHECK(all[1].error == "its target gone: no such host");
    CHECK(all[2].error == "no SRV record has this name");
    CHECK(all[3].endpoints == std::vector{*Endpoint::parse("10.0.0.1:7946", 0)});
}

TEST_CASE("Resolver: prefer_ipv4 drops the IPv6 addresses of a host that IPv4 reaches") {
    CHECK(resolve({}, {"both"}, fake_names())[0].endpoints.size() == 2);
    const auto all = resolve({.prefer_ipv4 = true}, {"both", "::1"}, fake_names());
    CHECK(all[0].endpoints == std::vector{*Endpoint::parse("127.0.0.1:7946", 0)});
    CHECK(all[1].endpoints.size() == 1);
}

TEST_CASE("Resolver: resolves more names than it has threads") {
    const std::vector<std::string> seeds(net::Resolver::max_threads + 5, "one");
    for (const net::Resolved& seed : resolve({}, seeds, fake_names()))
        CHECK(seed.endpoints.size() == 1);
}

TEST_CASE("Resolver: a lookup that hangs does not delay the others") {
    std::promise<void> release;
    net::NameService names = fake_names();
    names.host = [host = names.host,
                  released = release.get_future().share()](const std::string& name) {
        if (name == "gone")
            released.wait();
        return host(name);
    };
    test::Loop loop;
    net::Resolver resolver(loop.io, {}, 7946, names);
    std::vector<net::Resolved> partial;
    bool done = false;
    resolver.resolve(
        {"gone", "_good._tcp"}, [&](const auto&) { done = true; },
        [&](std::vector<net::Resolved> results) { partial = std::move(results); });
    REQUIRE(loop.run_until([&] { return !partial.empty(); }));
    CHECK(partial[1].endpoints.size() == 1);
    CHECK_FALSE(done);
    release.set_value();
    CHECK(loop.run_until([&] { return done; }));
}
