#include "agent/platform/net/udp.h"

#include <catch2/catch.hpp>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "tests/unit/net/loop.h"

using namespace muster;
using namespace std::chrono_literals;

namespace {

struct ReceivedDatagram {
    TimePoint now;
    Endpoint from;
    std::string bytes;
};

// A socket that records the datagrams it receives.
struct RecordingSocket {
    explicit RecordingSocket(test::Loop& loop)
        : udp(loop.io, loop.clock, [this](TimePoint now, const Endpoint& from, BytesView bytes) {
              datagrams.push_back({now, from, std::string(bytes)});
          }) {}

    Endpoint bind(const char* address) {
        const Result<Endpoint> bound = udp.bind(*Endpoint::parse(address, 0));
        REQUIRE(bound);
        udp.start();
        return *bound;
    }

    std::vector<ReceivedDatagram> datagrams;
    net::Udp udp;
};

bool has_ipv6() {
    test::Loop loop;
    RecordingSocket ear(loop);
    return ear.udp.bind(*Endpoint::parse("::1", 0)).has_value();
}

}  // namespace

TEST_CASE("Udp: delivers whole datagrams with the sender's address in 4-byte form") {
    test::Loop loop;
    RecordingSocket one(loop);
    RecordingSocket two(loop);
    const Endpoint at_one = one.bind("127.0.0.1:0");
    const Endpoint at_two = two.bind("127.0.0.1:0");
    const TimePoint before = loop.clock.now();
    one.udp.send(at_two, "hello");
    // The form that a member announces when bound to a wildcard.
    one.udp.send(at_two.mapped(), std::string(60000, 'x'));
    one.udp.send(at_two, "");
    REQUIRE(loop.run_until([&] { return two.datagrams.size() == 3; }));
    CHECK(two.datagrams[0].bytes == "hello");
    CHECK(two.datagrams[0].from == at_one);
    CHECK(two.datagrams[0].from.ip().size() == 4);
    CHECK(two.datagrams[0].now >= before);
    CHECK(two.datagrams[1].bytes.size() == 60000);
    CHECK(two.datagrams[2].bytes.empty());
    CHECK(two.udp.counters().received == 3);
    CHECK(two.udp.counters().received_bytes == 60005);
    CHECK(one.udp.counters().sent == 3);
}

TEST_CASE("Udp: drain reads pending datagrams synchronously, up to its limit") {
    test::Loop loop;
    RecordingSocket one(loop);
    RecordingSocket two(loop);
    one.bind("127.0.0.1:0");
    const Endpoint at_two = two.bind("127.0.0.1:0");
    for (int i = 0; i < 5; ++i)
        one.udp.send(at_two, std::to_string(i));
    two.udp.drain(3);
    CHECK(two.datagrams.size() == 3);
    two.udp.drain(100);
    REQUIRE(two.datagrams.size() == 5);
    CHECK(two.datagrams[4].bytes == "4");
    two.udp.drain(100);
    CHECK(two.datagrams.size() == 5);
}

TEST_CASE("Udp: a closed destination port does not affect other sends") {
    test::Loop loop;
    RecordingSocket one(loop);
    RecordingSocket two(loop);
    one.bind("127.0.0.1:0");
    const Endpoint at_two = two.bind("127.0.0.1:0");
    Endpoint gone;
    {
        RecordingSocket three(loop);
        gone = three.bind("127.0.0.1:0");
    }
    // Each send to the closed port causes an ICMP error, which the next call may see.
    for (int i = 0; i < 3; ++i) {
        one.udp.send(gone, "x");
        one.udp.send(at_two, "y");
    }
    REQUIRE(loop.run_until([&] { return two.datagrams.size() == 3; }));
    two.udp.send(Endpoint{}, "nowhere");
    CHECK(two.udp.counters().send_failed == 1);
    two.udp.send(*Endpoint::parse("127.0.0.1:1", 0), std::string(70000, 'x'));
    CHECK(two.udp.counters().send_failed == 2);
    CHECK(two.udp.counters().last_send_error == std::errc::message_size);
    CHECK(two.udp.counters().last_send_error_to.to_string() == "127.0.0.1:1");
}

TEST_CASE("Udp: datagrams that overflow the receive buffer are counted as dropped") {
    test::Loop loop;
    RecordingSocket sender(loop);
    RecordingSocket receiver(loop);
    sender.bind("127.0.0.1:0");
    const Endpoint address = receiver.bind("127.0.0.1:0");
    const net::ReceiveQueue empty = receiver.udp.receive_queue();
    CHECK(empty.dropped == 0);
    CHECK(empty.granted_bytes > 0);
    CHECK(empty.granted_bytes <= empty.requested_bytes);

    const std::string datagram(60000, 'x');
    for (int i = 0; i < 100; ++i)  // more than the largest buffer holds
        sender.udp.send(address, datagram);
    const auto dropped = [&] { return receiver.udp.receive_queue().dropped; };
    REQUIRE(loop.run_until([&] { return receiver.datagrams.size() + dropped() == 100; }));
    CHECK(dropped() > 0);
}

TEST_CASE("Udp: bind waits for an address that is about to be released") {
    test::Loop loop;
    test::Loop other;
    auto former = std::make_unique<RecordingSocket>(other);
    const Endpoint address = former->bind("127.0.0.1:0");
    RecordingSocket next(loop);
    std::thread end([&] {
        std::this_thread::sleep_for(50ms);
        former.reset();
    });
    const Result<Endpoint> bound = next.udp.bind(address);
    end.join();
    REQUIRE(bound);
    CHECK(*bound == address);
}

TEST_CASE("Udp: binding a used or non-local address fails with a hint") {
    test::Loop loop;
    RecordingSocket one(loop);
    RecordingSocket two(loop);
    const Endpoint taken = one.bind("127.0.0.1:0");
    const Result<Endpoint> again = two.udp.bind(taken);
    REQUIRE_FALSE(again);
    CHECK(again.error().text == "cannot bind " + taken.to_string() +
                                    ": address already in use (is another musterd or serf "
                                    "running? see --bind)");
    const Result<Endpoint> elsewhere = two.udp.bind(*Endpoint::parse("192.0.2.1:7946", 0));
    REQUIRE_FALSE(elsewhere);
    CHECK(elsewhere.error().text ==
          "cannot bind 192.0.2.1:7946: cannot assign requested address (192.0.2.1 is not an "
          "address of this host; see --bind)");
    // A failed bind can be retried.
    CHECK(two.udp.bind(*Endpoint::parse("127.0.0.1:0", 0)));
}

TEST_CASE("Udp: a dual-stack socket receives from and replies to plain IPv4 addresses") {
    if (!has_ipv6())
        return;
    test::Loop loop;
    RecordingSocket dual(loop);
    RecordingSocket v4(loop);
    RecordingSocket v6(loop);
    const std::uint16_t port = dual.bind("[::]:0").port();
    const Endpoint at_v4 = v4.bind("127.0.0.1:0");
    const Endpoint at_v6 = v6.bind("[::1]:0");
    v4.udp.send(*Endpoint::parse("127.0.0.1", port), "four");
    REQUIRE(loop.run_until([&] { return dual.datagrams.size() == 1; }));
    CHECK(dual.datagrams[0].from == at_v4);
    v6.udp.send(*Endpoint::parse("::1", port), "six");
    REQUIRE(loop.run_until([&] { return dual.datagrams.size() == 2; }));
    CHECK(dual.datagrams[1].from == at_v6);
    dual.udp.send(dual.datagrams[0].from, "back");
    REQUIRE(loop.run_until([&] { return v4.datagrams.size() == 1; }));
    v4.udp.send(at_v6, "no way");
    CHECK(v4.udp.counters().send_failed == 1);
}
