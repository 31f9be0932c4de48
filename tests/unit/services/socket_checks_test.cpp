#include "agent/features/services/runner/socket_checks.h"

#include <asio/ip/tcp.hpp>
#include <catch2/catch.hpp>

#include "tests/unit/net/loop.h"

namespace muster::services {
namespace {

// A loopback server and one check of it. The loop runs only when the test says so.
struct CheckedServer {
    void start(CheckKind kind) {
        checks->start(
            {.kind = kind}, {target}, deadline, [this](const std::optional<CheckResult>& result) {
                outcomes += !result ? "timed out" : result->passed ? "passed" : result->output;
            });
    }
    // Returns the server's end of the connection, once the request has arrived.
    asio::ip::tcp::socket accept_request() {
        start(CheckKind::Http);
        asio::ip::tcp::socket socket = listener.accept();
        REQUIRE(loop.run_until([&] { return socket.available() > 0; }));
        return socket;
    }
    std::string outcomes_at_deadline() {
        checks->poll(deadline);
        checks->tick(deadline);
        loop.poll();
        CHECK(checks->next_deadline() == never);
        return outcomes;
    }

    muster::test::Loop loop;
    asio::ip::tcp::acceptor listener{loop.io, {asio::ip::address_v4::loopback(), 0}};
    Endpoint target = *Endpoint::parse("127.0.0.1", listener.local_endpoint().port());
    TimePoint deadline{std::chrono::seconds(1)};
    std::optional<SocketChecks> checks{std::in_place, loop.io};
    std::string outcomes;
};

TEST_CASE("SocketChecks: a result that the loop has not handled yet beats its timeout") {
    CheckedServer server;
    SECTION("connected") {
        server.start(CheckKind::Tcp);
        CHECK(server.outcomes_at_deadline() == "passed");
    }
    SECTION("refused") {
        server.listener.close();
        server.start(CheckKind::Tcp);
        CHECK_THAT(server.outcomes_at_deadline(), Catch::StartsWith("cannot connect"));
    }
    SECTION("HTTP response") {
        asio::ip::tcp::socket socket = server.accept_request();
        socket.send(asio::buffer(std::string("HTTP/1.0 200 OK\r\n\r\n")));
        CHECK(server.outcomes_at_deadline() == "passed");
    }
}

TEST_CASE("SocketChecks: a silent server times out once") {
    CheckedServer server;
    const asio::ip::tcp::socket socket = server.accept_request();
    CHECK(server.outcomes_at_deadline() == "timed out");
}

TEST_CASE("SocketChecks: no result is reported after destruction") {
    CheckedServer server;
    server.start(CheckKind::Tcp);
    server.checks.reset();
    server.loop.poll();
    CHECK(server.outcomes.empty());
}

}  // namespace
}  // namespace muster::services
