// Tests /v1/watch against a scripted agent on socket pairs.
#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <catch2/catch.hpp>
#include <string>

#include "agent/frontends/api/protocol/session.h"
#include "agent/frontends/api/protocol/watch.h"
#include "agent/frontends/http/server.h"
#include "agent/platform/os/descriptor.h"

namespace muster::http {
namespace {

// Reads until `text` has arrived, and returns all that was read.
std::string read_until(const os::Descriptor& socket, std::string_view text) {
    constexpr int timeout_ms = 30'000;
    std::string all;
    while (!all.ends_with(text)) {
        INFO("received: " << all);
        pollfd readable{socket.get(), POLLIN, 0};
        REQUIRE(::poll(&readable, 1, timeout_ms) == 1);
        REQUIRE(::read(socket.get(), &all.append(1, '\0').back(), 1) == 1);
    }
    return all;
}

// The agent's journal is named "j" and has the changes 1 to 7.
class SseFixture {
public:
    SseFixture() {
        Server::Descriptors descriptors{};
        for (std::size_t i = 0; i < descriptors.size(); ++i) {
            std::array<int, 2> ends{};
            REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0,
                                 ends.data()) == 0);
            descriptors[i] = ends[0];
            agent_[i] = os::Descriptor(ends[1]);
        }
        REQUIRE(server_.start(
            {.listen = *Endpoint::parse("127.0.0.1", 0), .names = {}, .files = {}}, descriptors));
        reply(past, "handshake", {}, "");
        reply(changes, "handshake", {}, "");
    }

    // Opens the only stream, and answers the watch that it causes.
    os::Descriptor get(const std::string& target, std::uint64_t newest = 7) {
        sockaddr_in address{};
        address.sin_family = AF_INET;
        address.sin_port = htons(server_.bound().port());
        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        os::Descriptor client(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
        REQUIRE(::connect(client.get(), reinterpret_cast<const sockaddr*>(&address),
                          sizeof address) == 0);
        REQUIRE(os::write_all(client.get(), "GET " + target + " HTTP/1.0\r\n\r\n"));
        reply(changes, "watch", {},
              api::encode(api::WatchReply{
                  .journal = "j", .from = newest + 1, .oldest = 1, .newest = newest}));
        return client;
    }
    void reply_to_stop() { reply(changes, "stop", {}, ""); }
    // Answers the next journal read with an empty page, or with `error`.
    void reply_to_read(const std::string& error = "") {
        reply(past, "history", {.error = error},
              api::encode(api::HistoryReply{.oldest = 1, .newest = 7, .next = 8}));
    }

private:
    static constexpr std::size_t links = std::tuple_size_v<Server::Descriptors>;
    // Positions in Routes::Connections.
    static constexpr std::size_t past = 1;
    static constexpr std::size_t changes = 5;

    void reply(std::size_t link, std::string_view command, api::ResponseHeader header,
               const std::string& body) {
        read_until(agent_[link], command);
        header.seq = ++seqs_[link];
        REQUIRE(os::write_all(agent_[link].get(), api::encode(header) + body));
    }

    std::array<os::Descriptor, links> agent_;
    std::array<std::uint64_t, links> seqs_{};
    Server server_;
};

TEST_CASE_METHOD(SseFixture, "SseStreams: a stream without events gets an id before a keep-alive") {
    const bool is_past_the_end = GENERATE(false, true);
    const os::Descriptor client = get(is_past_the_end ? "/v1/watch?from=99" : "/v1/watch");
    if (is_past_the_end)
        reply_to_read();
    CHECK_THAT(read_until(client, "id: j:7\n\n"), !Catch::Contains("still here"));
}

TEST_CASE_METHOD(SseFixture, "SseStreams: a failed journal read is retried before a keep-alive") {
    const os::Descriptor client = get("/v1/watch?from=3");
    reply_to_read("disk I/O error");
    reply_to_read();
    CHECK_THAT(read_until(client, "id: j:7\n\n"), !Catch::Contains("still here"));
}

TEST_CASE_METHOD(SseFixture, "SseStreams: the agent's watch runs only while there is a stream") {
    read_until(get("/v1/watch"), "id: j:7\n\n");
    reply_to_stop();
    CHECK_THAT(read_until(get("/v1/watch", 9), "id: j:9\n\n"), !Catch::Contains("id: j:7"));
}

}  // namespace
}  // namespace muster::http
