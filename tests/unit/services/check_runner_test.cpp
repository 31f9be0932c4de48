#include "agent/features/services/runner/check_runner.h"

#include <asio/ip/tcp.hpp>
#include <catch2/catch.hpp>
#include <future>

#include "tests/unit/net/loop.h"

namespace muster::services {
namespace {

Endpoint address_of(const char* text) {
    return *Endpoint::parse(text, 0);
}

TEST_CASE("TargetLimit: permits this host and the listed networks") {
    const TargetLimit limit{
        {*IpNetwork::parse("192.0.2.128/25"), *IpNetwork::parse("2001:db8::/33")}};
    const std::vector<Endpoint> own{address_of("198.51.100.1")};
    for (const char* ip : {"127.0.0.2", "::1", "198.51.100.1", "192.0.2.128", "::ffff:192.0.2.255",
                           "2001:db8:7fff::1"}) {
        CHECK(limit.permits(address_of(ip), own));
    }
    for (const char* ip : {"198.51.100.2", "192.0.2.127", "::ffff:192.0.2.1", "2001:db8:8000::1"})
        CHECK_FALSE(limit.permits(address_of(ip), own));
    CHECK(IpNetwork::parse("192.0.2.1")->to_string() == "192.0.2.1/32");
    for (const char* text :
         {"", "web", "192.0.2.0/", "192.0.2.0/33", "192.0.2.0/8x", "192.0.2.0:80"}) {
        CHECK_FALSE(IpNetwork::parse(text));
    }
}

TEST_CASE("CheckRunner: a host name is resolved for each run") {
    muster::test::Loop loop;
    // The port must be free on both addresses. Other tests use only the first, so choose it there.
    const asio::ip::tcp::socket closed{loop.io, {asio::ip::address_v4::loopback(), 0}};
    const std::uint16_t port = closed.local_endpoint().port();
    const asio::ip::tcp::acceptor listener{loop.io, {asio::ip::make_address("127.0.0.77"), port}};
    Result<std::vector<Endpoint>> answer = Error{"no such name"};
    CheckRunner runner(loop.io, {.host = [&](const std::string&) { return answer; }});
    REQUIRE(runner.open());
    CheckSpec spec{.host = "web.test", .port = port, .limit = TargetLimit()};
    const auto output = [&] {
        std::optional<CheckResult> result;
        runner.start({}, {"web"}, {}, spec, [&](const auto& given) { result = given; });
        REQUIRE(loop.run_until([&] { return result.has_value(); }));
        return result->output;
    };
    CHECK_THAT(output(), Catch::Contains("no such name"));

    // The first address refuses the connection.
    answer = std::vector{address_of("127.0.0.1"), address_of("127.0.0.77")};
    CHECK_THAT(output(), Catch::StartsWith("connected to 127.0.0.77"));

    answer = Error{"the name server has failed"};
    CHECK_THAT(output(), Catch::StartsWith("connected to 127.0.0.77"));

    // A command sends no packet even if the limit fails.
    spec.kind = CheckKind::Command;
    spec.arguments = {"true"};
    answer = std::vector{address_of("203.0.113.7")};
    CHECK_THAT(output(), Catch::StartsWith("203.0.113.7 is neither on this host"));
}

TEST_CASE("CheckRunner: a check passes while the name server hangs") {
    muster::test::Loop loop;
    const asio::ip::tcp::acceptor listener{loop.io, {asio::ip::address_v4::loopback(), 0}};
    std::promise<void> end_of_test;
    const auto answer_once = [ended = end_of_test.get_future().share(),
                              calls = 0](const std::string&) mutable {
        if (++calls > 1)
            ended.wait();
        return std::vector{address_of("127.0.0.1")};
    };
    CheckRunner runner(loop.io, {.host = answer_once});
    REQUIRE(runner.open());
    const CheckSpec spec{.host = "web.test", .port = listener.local_endpoint().port()};
    for (int run = 0; run < 3; ++run) {
        const TimePoint now(run * spec.interval);
        std::optional<CheckResult> result;
        runner.start(now, {"web"}, {}, spec, [&](const auto& given) { result = given; });
        runner.tick(now + spec.timeout / 2);
        REQUIRE(loop.run_until([&] { return result.has_value(); }));
        CHECK(result->passed);
    }
}

TEST_CASE("ProcessChecks: processes that hang delay further ones only briefly") {
    ProcessChecks checks;
    REQUIRE(checks.open());
    const TimePoint now{std::chrono::seconds(1)};
    const CheckSpec spec{.kind = CheckKind::Command, .arguments = {"sleep", "60"}};
    for (std::size_t i = 0; i < ProcessChecks::max_busy; ++i) {
        CHECK(checks.free_at() <= now);
        checks.start(now, {"web"}, spec, {address_of("127.0.0.1")}, [](const auto&) {});
    }
    CHECK(checks.free_at() == now + ProcessChecks::busy_time);
}

}  // namespace
}  // namespace muster::services
