// Tests the server with real sockets on loopback. The test's thread runs the event loop.
#include "agent/frontends/dns/server/server.h"

#include <event2/event.h>
#include <poll.h>
#include <sys/socket.h>

#include <catch2/catch.hpp>
#include <chrono>

#include "tests/unit/dns/messages.h"
#include "tests/unit/dns/sample_zone.h"

using namespace muster;
using namespace muster::dns;
using namespace muster::dns::test;

namespace {

const Bytes web_query = make_query("web.service.muster.internal", Type::A);

Bytes framed(const Bytes& message) {
    Bytes frame;
    append_uint16(frame, message.size());
    return frame + message;
}

class ServerFixture {
public:
    void start(std::string_view address = "127.0.0.1") {
        server.emplace(Config{.listen = *Endpoint::parse(address, 0)}, [this](Server::UseZone use) {
            is_stalled ? waiting.push_back(std::move(use)) : use(&zone_);
        });
        REQUIRE(server->start(base()));
    }
    event_base* base() { return base_.get(); }

    os::Descriptor connect(int type, const char* ip = "127.0.0.1") {
        sockaddr_in address{};
        address.sin_family = AF_INET;
        address.sin_port = htons(server->bound().port());
        REQUIRE(::inet_pton(AF_INET, ip, &address.sin_addr) == 1);
        os::Descriptor client(::socket(AF_INET, type | SOCK_CLOEXEC, 0));
        REQUIRE(::connect(client.get(), reinterpret_cast<const sockaddr*>(&address),
                          sizeof address) == 0);
        return client;
    }
    static void send(const os::Descriptor& client, const Bytes& bytes) {
        REQUIRE(::send(client.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL) ==
                std::ssize(bytes));
    }
    void run_until(const std::function<bool()>& condition) {
        const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
        while (!condition() && std::chrono::steady_clock::now() < deadline)
            event_base_loop(base(), EVLOOP_NONBLOCK);
        REQUIRE(condition());
    }
    // Returns at most `size` bytes, or none if the server has closed the connection.
    Bytes receive(const os::Descriptor& client, std::size_t size = 512) {
        pollfd readable{client.get(), POLLIN, 0};
        run_until([&] { return ::poll(&readable, 1, 0) == 1; });
        Bytes bytes(size, '\0');
        const ssize_t received = ::recv(client.get(), bytes.data(), size, 0);
        return bytes.substr(0, static_cast<std::size_t>(std::max<ssize_t>(received, 0)));
    }
    Bytes receive_frame(const os::Descriptor& client) {
        const Bytes prefix = receive(client, 2);
        return receive(client, std::size_t{octet(prefix.at(0))} << 8U | octet(prefix.at(1)));
    }
    void resume() {
        is_stalled = false;
        for (const Server::UseZone& use : std::exchange(waiting, {}))
            use(&zone_);
    }
    static std::size_t answers_in(const Bytes& response) {
        return parse_response(response).value().answers.size();
    }

private:
    std::unique_ptr<event_base, void (*)(event_base*)> base_{event_base_new(), &event_base_free};
    Zone zone_ =
        sample_zone(std::vector<SampleInstance>{{"web", *Endpoint::parse("10.0.0.1", 80)}});

public:
    std::optional<Server> server;
    bool is_stalled = false;
    std::vector<Server::UseZone> waiting;
};

}  // namespace

TEST_CASE_METHOD(ServerFixture, "dns::Server: answers over UDP and counts what it does") {
    start();
    const os::Descriptor client = connect(SOCK_DGRAM);
    send(client, "short");
    send(client, web_query);
    CHECK(answers_in(receive(client)) == 1);
    CHECK(server->counters().dropped == 1);
    CHECK(server->counters().responses.at(Rcode::NoError) == 1);
}

TEST_CASE_METHOD(ServerFixture, "dns::Server: responds from the address that was queried") {
    start("0.0.0.0");
    // A connected socket receives nothing from any other address.
    const os::Descriptor client = connect(SOCK_DGRAM, "127.0.0.2");
    send(client, web_query);
    CHECK(answers_in(receive(client)) == 1);
}

TEST_CASE_METHOD(ServerFixture, "dns::Server: limits the queries that wait for the zone") {
    start();
    is_stalled = true;
    const os::Descriptor client = connect(SOCK_DGRAM);
    for (std::size_t sent = 1; sent <= Server::max_waiting_queries + 1; ++sent) {
        send(client, web_query);
        run_until([&] { return waiting.size() + server->counters().dropped == sent; });
    }
    CHECK(server->counters().dropped == 1);
    resume();
    CHECK(answers_in(receive(client)) == 1);
}

TEST_CASE_METHOD(ServerFixture, "dns::Server: answers pipelined TCP queries after a half-close") {
    start();
    is_stalled = true;
    const os::Descriptor client = connect(SOCK_STREAM);
    constexpr int count = 200;  // more than the input buffer holds
    Bytes queries;
    for (int i = 0; i < count; ++i)
        queries += framed(web_query);
    send(client, queries.substr(0, 1));
    run_until([&] { return server->connections() == 1; });
    send(client, queries.substr(1));
    REQUIRE(::shutdown(client.get(), SHUT_WR) == 0);
    run_until([&] { return waiting.size() == 1; });
    resume();
    for (int i = 0; i < count; ++i)
        REQUIRE(answers_in(receive_frame(client)) == 1);
    CHECK(receive(client).empty());
}

TEST_CASE_METHOD(ServerFixture, "dns::Server: closes a connection that sends no valid frame") {
    start();
    const os::Descriptor client = connect(SOCK_STREAM);
    send(client, GENERATE(as<Bytes>(), "GET / HTTP/1.0\r\n\r\n", framed(""), framed("short")));
    CHECK(receive(client).empty());
    CHECK(server->connections() == 0);
}

TEST_CASE_METHOD(ServerFixture, "dns::Server: a new connection replaces the least recently used") {
    start();
    std::vector<os::Descriptor> clients;
    while (clients.size() < TcpListener::max_connections) {
        clients.push_back(connect(SOCK_STREAM));
        run_until([&] { return server->connections() == clients.size(); });
    }
    send(clients[0], framed(web_query));
    CHECK(answers_in(receive_frame(clients[0])) == 1);
    clients.push_back(connect(SOCK_STREAM));
    CHECK(receive(clients[1]).empty());
    for (const os::Descriptor* client : {&clients.front(), &clients.back()}) {
        send(*client, framed(web_query));
        CHECK(answers_in(receive_frame(*client)) == 1);
    }
}

TEST_CASE_METHOD(ServerFixture, "dns::Server: a client may disconnect while its query waits") {
    start();
    is_stalled = true;
    os::Descriptor client = connect(SOCK_STREAM);
    send(client, framed(web_query));
    run_until([&] { return waiting.size() == 1; });
    const linger reset{1, 0};
    REQUIRE(::setsockopt(client.get(), SOL_SOCKET, SO_LINGER, &reset, sizeof reset) == 0);
    client.close();
    run_until([&] { return server->connections() == 0; });
    resume();
}

TEST_CASE_METHOD(ServerFixture, "dns::Server: names the address that it cannot bind") {
    start();
    Server second({.listen = server->bound()}, {});
    const Result<void> result = second.start(base());
    REQUIRE(!result);
    CHECK_THAT(result.error().text,
               Catch::Matchers::Contains("DNS on " + server->bound().to_string()));
}
