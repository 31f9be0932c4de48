// Tests Streams on real loopback sockets. The tests advance a fake clock instead of waiting for
// deadlines.
#include "agent/platform/net/streams.h"

#include <algorithm>
#include <asio/ip/tcp.hpp>
#include <asio/write.hpp>
#include <catch2/catch.hpp>
#include <optional>
#include <string>
#include <vector>

#include "swim/wire/codec.h"
#include "tests/support/keys.h"
#include "tests/unit/net/loop.h"

using namespace muster;
using namespace std::chrono_literals;
using asio::ip::tcp;

namespace {

class ManualClock final : public os::ClockSource {
public:
    Duration read(clockid_t /*clock*/) override { return time; }
    Duration time = 1000s;
};

Bytes ping(std::uint32_t sequence) {
    Bytes bytes;
    swim::encode(swim::Ping{sequence, "n2", {}}, bytes);
    return bytes;
}

Bytes ack(std::uint32_t sequence) {
    Bytes bytes;
    swim::encode(swim::Ack{sequence, {}}, bytes);
    return bytes;
}

swim::Seal seal_with(std::string_view keys, Bytes label = {}, swim::Verify verify = {}) {
    swim::Seal seal(std::move(label), verify);
    seal.set_keys(test::ring_of(keys));
    return seal;
}

// Owns a Streams object and records its callbacks as text.
struct Agent final : net::StreamHandler {
    explicit Agent(test::Loop& loop, net::StreamsConfig config = {},
                   swim::Seal a_seal = swim::Seal())
        : clock(source), seal(std::move(a_seal)), streams(loop.io, clock, seal, config, *this) {}

    Endpoint listen(const char* address = "127.0.0.1:0") {
        const Result<Endpoint> bound = streams.listen(*Endpoint::parse(address, 0));
        REQUIRE(bound);
        streams.start();
        return *bound;
    }

    void open(std::uint64_t number, const Endpoint& to, Bytes bytes, Duration time = 10s,
              bool expects_reply = true) {
        streams.open({{number, false},
                      to,
                      std::move(bytes),
                      clock.now() + time,
                      expects_reply,
                      swim::MessageType::Ping});
    }

    void pass(Duration time) {
        source.time += time;
        streams.expire(clock.now());
    }

    void stream_message(TimePoint /*now*/, swim::StreamId id, const Endpoint& from,
                        const swim::StreamMessage& message) override {
        if (const auto* request = std::get_if<swim::Ping>(&message)) {
            callbacks.push_back("ping " + std::to_string(request->sequence));
            asked.push_back(id);
            if (answers)
                streams.reply({id, ack(request->sequence), swim::MessageType::Ack});
        } else if (const auto* answer = std::get_if<swim::Ack>(&message)) {
            callbacks.push_back("ack " + std::to_string(answer->sequence));
        } else if (const auto* user = std::get_if<swim::User>(&message)) {
            callbacks.push_back("user " + std::to_string(user->payload.size()));
            streams.reply({id, {}});
        } else if (const auto* error = std::get_if<swim::RemoteError>(&message)) {
            callbacks.push_back("error: " + Bytes(error->text));
        }
        last_from = from;
    }
    void stream_failed(TimePoint /*now*/, swim::StreamId id, const Endpoint& to,
                       const Error& error) override {
        callbacks.push_back("failed " + std::to_string(id.number) + ": " + error.text);
        last_from = to;
    }
    void stream_rejected(TimePoint /*now*/, swim::StreamId id, const Endpoint& /*from*/,
                         const swim::StreamError& fault) override {
        callbacks.emplace_back("refused");
        asked.push_back(id);
        if (fault.reason == swim::RejectReason::Decrypt) {
            callbacks.back() += ": " + fault.detail;
            // Respond with an error, as the node does.
            Bytes bytes;
            swim::encode(swim::RemoteError{"no"}, bytes);
            streams.reply({id, bytes});
        }
    }
    void stream_mislabelled(const Endpoint& /*from*/, swim::RejectReason /*fault*/) override {
        callbacks.emplace_back("mislabelled");
    }

    ManualClock source;
    os::Clock clock;
    swim::Seal seal;
    bool answers = true;
    std::vector<std::string> callbacks;
    std::vector<swim::StreamId> asked;
    Endpoint last_from;
    net::Streams streams;
};

// A peer that sends and receives raw bytes.
struct Peer {
    explicit Peer(test::Loop& loop) : socket(loop.io) {}

    void connect(const Endpoint& to) {
        socket.connect({asio::ip::make_address(to.ip_text()), to.port()});
    }
    void send(const Bytes& bytes) { asio::write(socket, asio::buffer(bytes)); }
    // Returns true once the other side has closed. Received bytes are appended to `got`.
    bool closed() {
        asio::error_code error;
        socket.non_blocking(true, error);
        while (!error) {
            char space[4096];
            const std::size_t size = socket.read_some(asio::buffer(space), error);
            got.append(space, size);
        }
        return error != asio::error::would_block;
    }

    tcp::socket socket;
    std::string got;
};

using CallbackLog = std::vector<std::string>;

}  // namespace

TEST_CASE("Streams: responds on the request's connection and then closes it") {
    test::Loop loop;
    Agent one(loop);
    Agent two(loop);
    const Endpoint at_one = one.listen();
    const Endpoint at_two = two.listen();
    one.open(1, at_two, ping(7));
    REQUIRE(loop.run_until([&] { return !one.callbacks.empty(); }));
    CHECK(two.callbacks == CallbackLog{"ping 7"});
    CHECK(one.callbacks == CallbackLog{"ack 7"});
    CHECK(one.last_from == at_two);
    // Outbound streams originate from the bound address.
    CHECK(two.last_from.ip() == at_one.ip());
    REQUIRE(loop.run_until([&] { return two.streams.inbound() == 0; }));
    CHECK(one.streams.next_deadline() == never);
    CHECK(two.streams.next_deadline() == never);
}

TEST_CASE("Streams: sent and received counters agree for each kind") {
    test::Loop loop;
    Agent one(loop);
    Agent two(loop);
    one.listen();
    one.open(1, two.listen(), ping(7));
    REQUIRE(loop.run_until([&] { return !one.callbacks.empty() && two.streams.inbound() == 0; }));
    const auto bytes = [](const swim::MessageCounts& counts, swim::MessageType kind) {
        return counts.of(kind).bytes;
    };
    const net::StreamCounters& asking = one.streams.counters();
    const net::StreamCounters& asked = two.streams.counters();
    CHECK(bytes(asking.sent, swim::MessageType::Ping) == ping(7).size());
    CHECK(bytes(asked.received, swim::MessageType::Ping) == ping(7).size());
    CHECK(bytes(asked.sent, swim::MessageType::Ack) == ack(7).size());
    CHECK(bytes(asking.received, swim::MessageType::Ack) == ack(7).size());
    CHECK(bytes(asking.received, swim::MessageType::PushPull) == 0);
}

TEST_CASE("Streams: keeps concurrent streams separate") {
    test::Loop loop;
    Agent one(loop);
    Agent two(loop);
    one.listen();
    const Endpoint at_two = two.listen();
    for (std::uint32_t i = 1; i <= 50; ++i)
        one.open(i, at_two, ping(i));
    REQUIRE(loop.run_until([&] { return one.callbacks.size() == 50; }));
    std::ranges::sort(one.callbacks);
    CHECK(std::ranges::unique(one.callbacks).begin() == one.callbacks.end());
}

TEST_CASE("Streams: reassembles a fragmented request") {
    test::Loop loop;
    Agent agent(loop);
    const Endpoint at = agent.listen();
    Peer peer(loop);
    peer.connect(at);
    for (const char byte : ping(9)) {
        peer.send(Bytes(1, byte));
        loop.poll();
    }
    REQUIRE(loop.run_until([&] { return peer.closed(); }));
    CHECK(agent.callbacks == CallbackLog{"ping 9"});
    CHECK(peer.got == ack(9));
}

TEST_CASE("Streams: sends a one-way message and closes without a callback") {
    test::Loop loop;
    Agent one(loop);
    Agent two(loop);
    one.listen();
    const Endpoint at_two = two.listen();
    Bytes message;
    swim::encode_stream_user(std::string(300000, 'u'), message);
    one.open(1, at_two, message, 10s, /*expects_reply=*/false);
    REQUIRE(loop.run_until([&] { return !two.callbacks.empty(); }));
    CHECK(two.callbacks == CallbackLog{"user 300000"});
    REQUIRE(loop.run_until([&] { return one.streams.next_deadline() == never; }));
    CHECK(one.callbacks.empty());
}

TEST_CASE("Streams: dialing this agent fails at any of its addresses") {
    test::Loop loop;
    Agent agent(loop);
    const Endpoint at = agent.listen("0.0.0.0:0");
    const char* const address = GENERATE("127.0.0.1", "127.5.6.7");
    agent.open(1, *Endpoint::parse(address, at.port()), ping(1));
    REQUIRE(loop.run_until([&] { return !agent.callbacks.empty(); }));
    CHECK(agent.callbacks == CallbackLog{"failed 1: that is this agent's own address"});
    CHECK(agent.streams.inbound() == 0);
    CHECK(agent.streams.counters().accepted == 0);
}

TEST_CASE("Streams: reports a refused connection asynchronously") {
    test::Loop loop;
    Agent agent(loop);
    agent.listen();
    Endpoint gone;
    {
        Agent other(loop);
        gone = other.listen();
    }
    agent.open(1, gone, ping(1));
    CHECK(agent.callbacks.empty());
    REQUIRE(loop.run_until([&] { return !agent.callbacks.empty(); }));
    CHECK(agent.callbacks ==
          CallbackLog{"failed 1: connection refused (is musterd or serf running there?)"});
}

TEST_CASE("Streams: reports an unusable address asynchronously") {
    test::Loop loop;
    Agent agent(loop);
    agent.listen();
    agent.open(1, *Endpoint::parse("[2001:db8::1]:7946", 0), ping(1));
    agent.open(2, *Endpoint::parse("127.0.0.1", 0), ping(1));
    CHECK(agent.callbacks.empty());
    REQUIRE(loop.run_until([&] { return agent.callbacks.size() == 2; }));
    CHECK(agent.callbacks[0] ==
          "failed 1: an IPv6 address cannot be reached: this agent is bound to an IPv4 address "
          "(see --bind)");
    CHECK(agent.callbacks[1] == "failed 2: the address has no port");
}

TEST_CASE("Streams: reports an early close or an invalid response") {
    test::Loop loop;
    Agent agent(loop);
    agent.listen();
    tcp::acceptor acceptor(loop.io, {asio::ip::make_address("127.0.0.1"), 0});
    const Endpoint at = *Endpoint::parse("127.0.0.1", acceptor.local_endpoint().port());
    agent.open(1, at, ping(1));
    std::optional<tcp::socket> accepted;
    acceptor.async_accept(
        [&](const asio::error_code&, tcp::socket socket) { accepted.emplace(std::move(socket)); });
    REQUIRE(loop.run_until([&] { return accepted.has_value(); }));
    SECTION("early close") {
        accepted->close();
        REQUIRE(loop.run_until([&] { return !agent.callbacks.empty(); }));
        CHECK(agent.callbacks[0] ==
              "failed 1: the connection was closed without a response (check that both agents use "
              "the same label and key)");
    }
    SECTION("invalid response") {
        asio::write(*accepted, asio::buffer("\xff\xff\xff\xff", 4));
        REQUIRE(loop.run_until([&] { return !agent.callbacks.empty(); }));
        CHECK_THAT(agent.callbacks[0], Catch::StartsWith("failed 1: invalid response: "));
    }
    CHECK(agent.callbacks.size() == 1);
    CHECK(agent.streams.counters().failed == 1);
}

TEST_CASE("Streams: drops an idle peer exactly at its deadline") {
    test::Loop loop;
    Agent agent(loop, {.timeout = 5s});
    const Endpoint at = agent.listen();
    Peer silent(loop);
    silent.connect(at);
    REQUIRE(loop.run_until([&] { return agent.streams.inbound() == 1; }));
    CHECK(agent.streams.next_deadline() == agent.clock.now() + 5s);
    // Trickling bytes does not extend the deadline.
    silent.send(ping(1).substr(0, 1));
    loop.poll();
    agent.pass(4999ms);
    CHECK(agent.streams.inbound() == 1);
    agent.pass(1ms);
    CHECK(agent.streams.inbound() == 0);
    CHECK(agent.streams.counters().timed_out == 1);
    REQUIRE(loop.run_until([&] { return silent.closed(); }));
    CHECK(agent.callbacks.empty());
}

TEST_CASE("Streams: restarts the timeout for the response") {
    test::Loop loop;
    Agent agent(loop, {.timeout = 5s});
    agent.answers = false;
    const Endpoint at = agent.listen();
    Peer peer(loop);
    peer.connect(at);
    peer.send(ping(1));
    REQUIRE(loop.run_until([&] { return !agent.asked.empty(); }));
    agent.pass(4s);
    agent.streams.reply({agent.asked[0], ack(1)});
    CHECK(agent.streams.next_deadline() == agent.clock.now() + 5s);
    agent.pass(4s);
    REQUIRE(loop.run_until([&] { return peer.closed(); }));
    CHECK(peer.got == ack(1));
    // The ids of closed streams are ignored.
    REQUIRE(loop.run_until([&] {
        asio::error_code ignored;
        peer.socket.close(ignored);
        return agent.streams.inbound() == 0;
    }));
    agent.streams.reply({agent.asked[0], ack(1)});
}

TEST_CASE("Streams: an outbound stream times out without a response") {
    test::Loop loop;
    Agent one(loop);
    Agent two(loop);
    two.answers = false;
    one.listen();
    const Endpoint at_two = two.listen();
    one.open(1, at_two, ping(1), 3s);
    REQUIRE(loop.run_until([&] { return !two.callbacks.empty(); }));
    one.pass(2999ms);
    CHECK(one.callbacks.empty());
    one.pass(1ms);
    CHECK(one.callbacks ==
          CallbackLog{"failed 1: connected, but timed out waiting for a response"});
    one.pass(10s);
    CHECK(one.callbacks.size() == 1);
}

TEST_CASE("Streams: evicts the oldest idle peer at the connection limit") {
    test::Loop loop;
    Agent agent(loop, {.timeout = 10s, .max_inbound = 3});
    const Endpoint at = agent.listen();
    std::vector<std::unique_ptr<Peer>> silent;
    for (std::uint64_t i = 1; i <= 5; ++i) {
        silent.push_back(std::make_unique<Peer>(loop));
        silent.back()->connect(at);
        REQUIRE(loop.run_until([&] { return agent.streams.counters().accepted == i; }));
    }
    CHECK(agent.streams.inbound() == 3);
    CHECK(agent.streams.counters().evicted == 2);
    REQUIRE(loop.run_until([&] { return silent[0]->closed() && silent[1]->closed(); }));
    CHECK_FALSE(silent[2]->closed());
    Peer live(loop);
    live.connect(at);
    live.send(ping(4));
    REQUIRE(loop.run_until([&] { return live.closed(); }));
    CHECK(live.got == ack(4));
}

TEST_CASE("Streams: drops the largest incomplete request at the memory limit") {
    test::Loop loop;
    net::StreamsConfig config;
    config.max_unfinished = 500000;
    Agent agent(loop, config, seal_with("a"));
    const Endpoint at = agent.listen();
    // The header announces 16 MB.
    const Bytes begun = Bytes("\x0a\x01\x00\x00\x00", 5) + Bytes(300000, '\x01');
    std::vector<std::unique_ptr<Peer>> peers;
    for (const std::size_t size : {100000U, 300000U, 200000U}) {
        peers.push_back(std::make_unique<Peer>(loop));
        peers.back()->connect(at);
        asio::async_write(peers.back()->socket, asio::buffer(begun.data(), size),
                          [](const asio::error_code& /*error*/, std::size_t /*size*/) {});
    }
    REQUIRE(loop.run_until([&] { return agent.streams.counters().evicted > 0; }));
    loop.poll();
    CHECK(agent.streams.counters().evicted == 1);
    CHECK_FALSE(peers[0]->closed());
    CHECK(peers[1]->closed());
    CHECK_FALSE(peers[2]->closed());
}

TEST_CASE("Streams: an invalid request can get an error response") {
    test::Loop loop;
    Agent agent(loop);
    const Endpoint at = agent.listen();
    Peer peer(loop);
    peer.connect(at);
    peer.send("\xff and much more that nobody reads");
    REQUIRE(loop.run_until([&] { return !agent.asked.empty(); }));
    CHECK(agent.callbacks == CallbackLog{"refused"});
    agent.streams.reply({agent.asked[0], "the reason"});
    REQUIRE(loop.run_until([&] { return peer.closed(); }));
    CHECK(peer.got == "the reason");
}

TEST_CASE("Streams: counts a truncated request, but not an empty connection") {
    test::Loop loop;
    Agent agent(loop);
    const Endpoint at = agent.listen();
    for (const bool speaks : {false, true}) {
        Peer peer(loop);
        peer.connect(at);
        if (speaks)
            peer.send(ping(1).substr(0, 3));
        peer.socket.close();
    }
    REQUIRE(loop.run_until(
        [&] { return agent.streams.counters().accepted == 2 && agent.streams.inbound() == 0; }));
    CHECK(agent.streams.counters().cut_short == 1);
    CHECK(agent.callbacks.empty());
}

TEST_CASE("Streams: only the dialer sends the label header, and it must match") {
    test::Loop loop;
    Agent blue(loop, {}, swim::Seal("blue"));
    Agent green(loop, {}, swim::Seal("green"));
    Agent other_blue(loop, {}, swim::Seal("blue"));
    Agent plain(loop);
    const Endpoint at_blue = blue.listen();
    const Endpoint at_plain = plain.listen();
    green.listen();
    other_blue.listen();
    SECTION("matching label") {
        other_blue.open(1, at_blue, ping(1));
        REQUIRE(loop.run_until([&] { return !other_blue.callbacks.empty(); }));
        CHECK(other_blue.callbacks == CallbackLog{"ack 1"});
    }
    SECTION("different label") {
        green.open(1, at_blue, ping(1));
        REQUIRE(loop.run_until([&] { return !green.callbacks.empty(); }));
        CHECK(blue.callbacks == CallbackLog{"mislabelled"});
        CHECK_THAT(green.callbacks[0], Catch::StartsWith("failed 1: the connection was closed"));
    }
    SECTION("missing label") {
        plain.open(1, at_blue, ping(1));
        REQUIRE(loop.run_until([&] { return !plain.callbacks.empty(); }));
        CHECK(blue.callbacks == CallbackLog{"mislabelled"});
    }
    SECTION("unexpected label") {
        blue.open(1, at_plain, ping(1));
        REQUIRE(loop.run_until([&] { return !blue.callbacks.empty(); }));
        CHECK(plain.callbacks == CallbackLog{"mislabelled"});
    }
    SECTION("a fragmented header is accepted, and the response has none") {
        Peer peer(loop);
        peer.connect(at_blue);
        for (const char byte : Bytes("\xf4\x04") + "blue" + ping(3)) {
            peer.send(Bytes(1, byte));
            loop.poll();
        }
        REQUIRE(loop.run_until([&] { return peer.closed(); }));
        CHECK(peer.got == ack(3));
    }
}

TEST_CASE("Streams: each side encrypts with its own primary key") {
    test::Loop loop;
    const Bytes label = GENERATE(Bytes(), Bytes("blue"));
    Agent one(loop, {}, seal_with("ab", label));
    Agent two(loop, {}, seal_with("bac", label));
    const Endpoint at_two = two.listen();
    one.listen();
    one.open(1, at_two, ping(1));
    REQUIRE(loop.run_until([&] { return !one.callbacks.empty(); }));
    CHECK(one.callbacks == CallbackLog{"ack 1"});
    CHECK(two.callbacks == CallbackLog{"ping 1"});

    // A raw peer sees only ciphertext.
    Peer peer(loop);
    peer.connect(at_two);
    Bytes request;
    swim::write_label(label, request);
    seal_with("c", label).seal_stream(ping(2), {}, request);
    peer.send(request);
    REQUIRE(loop.run_until([&] { return peer.closed(); }));
    CHECK(two.callbacks == CallbackLog{"ping 1", "ping 2"});
    CHECK(peer.got.size() == swim::sealed_stream_header + swim::seal_overhead + ack(2).size());
    CHECK(!peer.got.contains("SeqNo"));
    CHECK(peer.got.substr(0, 4) == Bytes("\x0A\0\0\0", 4));
}

TEST_CASE("Streams: a missing or wrong key gives an error on both sides") {
    test::Loop loop;
    Agent keyed(loop, {}, seal_with("a"));
    Agent other(loop, {}, seal_with("x"));
    Agent plain(loop);
    const Endpoint at_keyed = keyed.listen();
    const Endpoint at_plain = plain.listen();
    other.listen();
    const auto asks = [&](Agent& from, const Endpoint& to) {
        from.open(1, to, ping(1));
        REQUIRE(loop.run_until([&] { return !from.callbacks.empty(); }));
    };
    SECTION("plaintext client, encrypted server") {
        asks(plain, at_keyed);
        CHECK_THAT(keyed.callbacks[0], Catch::StartsWith("refused: the stream is not encrypted"));
        // The error response is encrypted too.
        CHECK_THAT(plain.callbacks[0],
                   Catch::StartsWith("failed 1: invalid response: the peer encrypts"));
    }
    SECTION("encrypted client, plaintext server") {
        asks(keyed, at_plain);
        CHECK_THAT(plain.callbacks[0], Catch::StartsWith("refused: the peer encrypts its streams"));
        CHECK_THAT(keyed.callbacks[0], Catch::StartsWith("failed 1: invalid response: the "
                                                         "stream is not encrypted"));
    }
    SECTION("different keys") {
        asks(other, at_keyed);
        CHECK_THAT(keyed.callbacks[0],
                   Catch::StartsWith("refused: the stream is encrypted with a key"));
        CHECK_THAT(other.callbacks[0],
                   Catch::StartsWith("failed 1: invalid response: the stream is "
                                     "encrypted with a key that this agent does not have"));
    }
}

TEST_CASE("Streams: adjacent stages of an encryption rollout interoperate") {
    test::Loop loop;
    Agent plain(loop);
    Agent lax(loop, {}, seal_with("a", "", {.incoming = false, .outgoing = false}));
    Agent half(loop, {}, seal_with("a", "", {.incoming = false}));
    Agent strict(loop, {}, seal_with("a"));
    const Endpoint at[] = {plain.listen(), lax.listen(), half.listen(), strict.listen()};
    Agent* const steps[] = {&plain, &lax, &half, &strict};
    // Test each pair of adjacent stages.
    for (std::size_t i = 0; i + 1 < std::size(steps); ++i) {
        CAPTURE(i);
        Agent& before = *steps[i];
        Agent& after = *steps[i + 1];
        before.callbacks.clear();
        after.callbacks.clear();
        before.open(1, at[i + 1], ping(1));
        after.open(1, at[i], ping(2));
        REQUIRE(
            loop.run_until([&] { return before.callbacks.size() + after.callbacks.size() >= 4; }));
        CHECK(std::ranges::count(before.callbacks, "ack 1") == 1);
        CHECK(std::ranges::count(after.callbacks, "ack 2") == 1);
    }
}

TEST_CASE("Streams: listening on an address in use fails with a hint") {
    test::Loop loop;
    Agent one(loop);
    Agent two(loop);
    const Endpoint taken = one.listen();
    const Result<Endpoint> again = two.streams.listen(taken);
    REQUIRE_FALSE(again);
    CHECK(again.error().text == "cannot bind " + taken.to_string() +
                                    ": address already in use (is another musterd or serf "
                                    "running? see --bind)");
}

TEST_CASE("Streams: close ends all streams without callbacks") {
    test::Loop loop;
    Agent one(loop);
    Agent two(loop);
    two.answers = false;
    one.listen();
    const Endpoint at_two = two.listen();
    one.open(1, at_two, ping(1));
    REQUIRE(loop.run_until([&] { return !two.callbacks.empty(); }));
    one.streams.close();
    two.streams.close();
    loop.poll();
    CHECK(one.callbacks.empty());
    CHECK(two.streams.inbound() == 0);
}
