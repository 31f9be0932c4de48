// Simulated TCP without nodes. A fake listener responds to pings.
#include "agent/sim/streams.h"

#include <catch2/catch.hpp>

#include "swim/wire/codec.h"

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

constexpr TimePoint begin{};
constexpr Duration listener_timeout = 10s;

Endpoint endpoint(HostId host) {
    return *Endpoint::parse("10.0.0." + std::to_string(host + 1) + ":7946", 0);
}

Bytes ping_bytes(std::uint32_t sequence) {
    Bytes bytes;
    swim::encode(swim::Ping{.sequence = sequence, .node = "n1", .source = {}}, bytes);
    return bytes;
}

Bytes ack_bytes(std::uint32_t sequence) {
    Bytes bytes;
    swim::encode(swim::Ack{.sequence = sequence, .payload = {}}, bytes);
    return bytes;
}

// Host 0 dials host 1. The fixture records what both ends observe.
struct StreamFixture {
    explicit StreamFixture(Bytes label = {}, Link link = {})
        : seal(std::move(label)),
          network(Random(1), link),
          streams(
              queue, network, Random(2), [this](HostId) -> swim::Seal& { return seal; },
              listener_timeout) {}

    void dial(Bytes bytes, TimePoint deadline, bool to_nobody = false, bool expects_reply = true) {
        swim::StreamOpen open{.id = {7, /*inbound=*/false},
                              .to = endpoint(1),
                              .bytes = std::move(bytes),
                              .deadline = deadline,
                              .expects_reply = expects_reply};
        std::optional<StreamEnd> target;
        if (!to_nobody)
            target = StreamEnd{.host = 1, .run_id = 0, .endpoint = endpoint(1)};
        streams.open(now, {.host = 0, .run_id = 1, .endpoint = endpoint(0)}, std::move(open),
                     target, deadline);
    }

    // Runs until `end`. The listener responds to each request with `answer`.
    void run(TimePoint end, const Bytes& answer) {
        while (!queue.empty() && queue.next().at <= end) {
            const Event event = queue.pop();
            now = event.at;
            const StreamInput input = streams.advance(now, event, lives);
            if (input.kind == StreamInput::Kind::Message && input.id.inbound) {
                ++requests;
                peer = input.peer;
                sequence = std::get<swim::Ping>(*input.message).sequence;
                streams.reply(now, 1, {input.id, answer});
            } else if (input.kind == StreamInput::Kind::Message) {
                ++answers;
                sequence = std::get<swim::Ack>(*input.message).sequence;
            } else if (input.kind == StreamInput::Kind::Refused) {
                fault = input.fault->reason;
            } else if (input.kind == StreamInput::Kind::Failed) {
                failures.push_back(input.error);
                failed_at = now;
            }
        }
        now = end;
    }

    TimePoint now = begin;
    swim::Seal seal;  // shared by both ends
    EventQueue queue;
    Network network;
    Streams streams;
    std::vector<RunId> lives{1, 1};
    int requests = 0;
    int answers = 0;
    std::uint32_t sequence = 0;
    Endpoint peer;
    std::optional<swim::RejectReason> fault;
    std::vector<std::string> failures;
    TimePoint failed_at{};
};

TEST_CASE("Streams: a request and its response are delivered, and nothing else") {
    const Bytes label = GENERATE(Bytes(), Bytes("blue"));
    StreamFixture wire(label);
    wire.dial(ping_bytes(300), begin + 5s);
    wire.run(begin + 60s, ack_bytes(301));
    CHECK(wire.requests == 1);
    CHECK(wire.answers == 1);
    CHECK(wire.sequence == 301);
    CHECK(wire.peer == endpoint(0));
    CHECK(wire.failures.empty());
    CHECK(wire.streams.size() == 0);
}

TEST_CASE("Streams: the dialer gets no response if the listener only closes") {
    StreamFixture wire;
    wire.dial(ping_bytes(1), begin + 5s);
    wire.run(begin + 60s, {});
    CHECK(wire.requests == 1);
    REQUIRE(wire.failures.size() == 1);
    CHECK(wire.failures[0] == "the peer closed the stream without an answer");
    CHECK(wire.failed_at < begin + 1s);
}

TEST_CASE("Streams: a truncated response is a failure") {
    StreamFixture wire;
    wire.dial(ping_bytes(1), begin + 5s);
    Bytes half = ack_bytes(1);
    half.pop_back();
    wire.run(begin + 60s, half);
    REQUIRE(wire.failures.size() == 1);
    CHECK(wire.failures[0] == "the peer closed the stream in the middle of its answer");
}

TEST_CASE("Streams: a host without a process refuses, and an unused address times out") {
    StreamFixture wire;
    SECTION("no process") {
        wire.lives[1] = 0;
        wire.dial(ping_bytes(1), begin + 5s);
        wire.run(begin + 60s, {});
        REQUIRE(wire.failures.size() == 1);
        CHECK(wire.failures[0] == "connection refused");
        CHECK(wire.failed_at < begin + 1s);
    }
    SECTION("no host") {
        wire.dial(ping_bytes(1), begin + 5s, /*to_nobody=*/true);
        wire.run(begin + 60s, {});
        REQUIRE(wire.failures.size() == 1);
        CHECK(wire.failures[0] == "timed out");
        CHECK(wire.failed_at == begin + 5s);
    }
}

TEST_CASE("Streams: a block in either direction stalls a stream until its deadline") {
    const bool there = GENERATE(true, false);
    StreamFixture wire;
    wire.network.block(there ? 0 : 1, there ? 1 : 0, Traffic::Streams);
    wire.dial(ping_bytes(1), begin + 5s);
    wire.run(begin + 60s, ack_bytes(1));
    CHECK(wire.requests == 0);
    REQUIRE(wire.failures.size() == 1);
    CHECK(wire.failures[0] == "timed out");
    CHECK(wire.failed_at == begin + 5s);
    CHECK(wire.streams.size() == 0);
}

TEST_CASE("Streams: a block that ends before the deadline only delays a stream") {
    StreamFixture wire;
    wire.network.block(0, 1, Traffic::Both);
    wire.dial(ping_bytes(1), begin + 20s);
    wire.run(begin + 2s, ack_bytes(1));
    CHECK(wire.answers == 0);
    wire.network.heal();
    wire.run(begin + 60s, ack_bytes(1));
    CHECK(wire.answers == 1);
    CHECK(wire.failures.empty());
}

TEST_CASE("Streams: a process that dies resets its accepted streams") {
    StreamFixture wire;
    Link& link = wire.network.link(0, 1);
    link.delay_min = link.delay_mean = 100ms;
    wire.dial(ping_bytes(1), begin + 5s);
    wire.run(begin + 150ms, ack_bytes(1));  // connected, with the request in flight
    wire.lives[1] = 0;
    wire.streams.process_died(wire.now, 1);
    wire.run(begin + 60s, ack_bytes(1));
    CHECK(wire.requests == 0);
    REQUIRE(wire.failures.size() == 1);
    CHECK(wire.failures[0] == "connection reset by peer");
}

TEST_CASE("Streams: a dead dialer receives nothing") {
    StreamFixture wire;
    wire.dial(ping_bytes(1), begin + 5s);
    wire.lives[0] = 2;
    wire.streams.process_died(wire.now, 0);
    wire.run(begin + 60s, ack_bytes(1));
    CHECK(wire.answers == 0);
    CHECK(wire.failures.empty());
    CHECK(wire.streams.size() == 0);
}

TEST_CASE("Streams: they break at the link's configured rate") {
    Link link;
    link.breakage = 0.5;
    StreamFixture wire({}, link);
    constexpr std::size_t count = 200;
    for (std::size_t i = 0; i < count; ++i) {
        wire.dial(ping_bytes(1), wire.now + 5s);
        wire.run(wire.now + 60s, ack_bytes(1));
    }
    CHECK(static_cast<std::size_t>(wire.answers) + wire.failures.size() == count);
    CHECK(wire.answers > 10);
    CHECK(wire.failures.size() > 100);
    CHECK(wire.failures[0] == "connection reset by peer");
}

TEST_CASE("Streams: a stalled stream ends only by timing out on both sides") {
    Link link;
    link.stall = 1.0;
    StreamFixture wire({}, link);
    wire.dial(ping_bytes(1), begin + 5s);
    wire.run(begin + 60s, ack_bytes(1));
    CHECK(wire.requests == 0);
    REQUIRE(wire.failures.size() == 1);
    CHECK(wire.failures[0] == "timed out");
    CHECK(wire.failed_at == begin + 5s);
    CHECK(wire.streams.size() == 0);
    // The same happens if only the response stalls.
    wire.network.link().stall = 0;
    wire.network.link(1, 0).stall = 1.0;
    wire.dial(ping_bytes(2), wire.now + 5s);
    wire.run(wire.now + 60s, ack_bytes(2));
    CHECK(wire.requests == 1);
    CHECK(wire.answers == 0);
    CHECK(wire.failures.size() == 2);
}

TEST_CASE("Streams: a listener drops an unfinished request at its own deadline") {
    StreamFixture wire;
    Bytes half = ping_bytes(1);
    half.pop_back();
    wire.dial(half, begin + 60s);
    wire.run(begin + 60s, {});
    CHECK(wire.requests == 0);
    REQUIRE(wire.failures.size() == 1);
    CHECK(wire.failures[0] == "the peer closed the stream without an answer");
    CHECK(wire.failed_at >= begin + listener_timeout);
    CHECK(wire.failed_at < begin + listener_timeout + 1s);
}

TEST_CASE("Streams: the listener rejects malformed bytes, and the dialer gets no response") {
    StreamFixture wire;
    wire.dial("cgarbage", begin + 5s);  // 'c' is 99, which is not a message type
    wire.run(begin + 60s, {});
    CHECK(wire.fault.has_value());
    REQUIRE(wire.failures.size() == 1);
    CHECK(wire.failures[0] == "timed out");
}

TEST_CASE("Streams: a one-way message closes its stream once it is read") {
    StreamFixture wire;
    wire.dial(ping_bytes(5), begin + 5s, /*to_nobody=*/false, /*expects_reply=*/false);
    wire.run(begin + 60s, {});
    CHECK(wire.requests == 1);
    CHECK(wire.sequence == 5);
    CHECK(wire.failures.empty());
    CHECK(wire.streams.size() == 0);
}

}  // namespace
}  // namespace muster::sim
