#include "agent/frontends/api/wire/framer.h"

#include <catch2/catch.hpp>

#include "tests/unit/api/vectors.h"

using namespace muster;
using namespace muster::api;
using Outcome = Framer::Outcome;

namespace {

constexpr std::size_t max_bytes = 1000;

Framer msgpack_splitter(ValueLimits limits = {}) {
    return {Framing::Msgpack, max_bytes, limits};
}

// Feeds the stream byte by byte, as a slow client would, and returns the objects found.
std::vector<Bytes> drip(Framer framer, BytesView stream) {
    std::vector<Bytes> found;
    Bytes received;
    for (const char c : stream) {
        received += c;
        const Outcome outcome = framer.scan(received);
        if (outcome == Outcome::Complete) {
            CHECK(framer.size() == received.size());
            found.push_back(std::exchange(received, {}));
        } else {
            REQUIRE(outcome == Outcome::Incomplete);
        }
    }
    CHECK(received.empty());
    return found;
}

}  // namespace

TEST_CASE("Framer: the first byte chooses the framing") {
    CHECK(framing_of('{') == Framing::JsonLines);
    CHECK(framing_of('\x80') == Framing::Msgpack);
    CHECK(framing_of('\x82') == Framing::Msgpack);
    CHECK(framing_of('\x8f') == Framing::Msgpack);
    CHECK(framing_of('\xde') == Framing::Msgpack);
    CHECK(framing_of('\xdf') == Framing::Msgpack);
    for (const char other : {'G', ' ', '\n', '[', '\x90', '\xa1', '\xc0', '\x16', '\0', '\x7f'})
        CHECK_FALSE(framing_of(other).has_value());
}

TEST_CASE("Framer: splits captured sessions correctly when they arrive byte by byte") {
    for (const CapturedSession& conversation : captured_sessions()) {
        CAPTURE(conversation.id, conversation.version);
        for (const auto* side : {&conversation.client, &conversation.server}) {
            Bytes stream;
            for (const Bytes& object : *side)
                stream += object;
            CHECK(drip({Framing::Msgpack, 100'000, {}}, stream) == *side);
        }
    }
}

TEST_CASE("Framer: finds the end of every msgpack type") {
    const auto hex = GENERATE(
        as<std::string>(), "80", "90", "a0", "c0", "c2", "c3", "00", "7f", "e0", "ff", "c400",
        "c401ff", "c50001ff", "c600000001ff", "c70100ff", "c8000100ff", "c90000000100ff",
        "ca3f800000", "cb3ff0000000000000", "cc01", "cd0001", "ce00000001", "cf0000000000000001",
        "d001", "d10001", "d200000001", "d30000000000000001", "d40001", "d5000102", "d60001020304",
        "d7000102030405060708", "d8000102030405060708090a0b0c0d0e0f10", "d90161", "da000161",
        "db0000000161", "dc0001c0", "dd00000001c0", "de0001a161c0", "df00000001a161c0",
        "82a16192c0c0a16281a16390");
    CAPTURE(hex);
    const Bytes object = from_hex(hex);
    CHECK(drip(msgpack_splitter(), object + object) == std::vector<Bytes>{object, object});
}

TEST_CASE("Framer: returns buffered objects one at a time") {
    Framer framer = msgpack_splitter();
    const Bytes stream = from_hex("81a1610182");
    REQUIRE(framer.scan(stream) == Outcome::Complete);
    CHECK(framer.size() == 4);
    CHECK(framer.scan(BytesView(stream).substr(4)) == Outcome::Incomplete);
}

TEST_CASE("Framer: rejects a declared length above the limit at its header") {
    const auto hex =
        GENERATE(as<std::string>(), "dfffffffff", "ddffffffff", "dbffffffff", "c6ffffffff",
                 "c9ffffffff", "81a161dbffffffff", "de0200", "dc03e8", "da03e6");
    CAPTURE(hex);
    CHECK(msgpack_splitter().scan(from_hex(hex)) == Outcome::TooLarge);
}

TEST_CASE("Framer: accepts an object of exactly the maximum size") {
    const Bytes fits = from_hex("da03e5") + Bytes(max_bytes - 3, 'x');
    CHECK(msgpack_splitter().scan(fits) == Outcome::Complete);
}

TEST_CASE("Framer: rejects excessive nesting and too many values") {
    CHECK(msgpack_splitter({.values = 100, .depth = 2}).scan(from_hex("919100")) ==
          Outcome::Complete);
    CHECK(msgpack_splitter({.values = 100, .depth = 2}).scan(from_hex("919191")) ==
          Outcome::TooLarge);
    CHECK(msgpack_splitter({.values = 10, .depth = 2}).scan(from_hex("dc0064")) ==
          Outcome::TooLarge);
}

TEST_CASE("Framer: reports the reserved byte 0xc1 as malformed") {
    CHECK(msgpack_splitter().scan("\xc1") == Outcome::Malformed);
    CHECK(msgpack_splitter().scan("\x81\xa1\x61\xc1") == Outcome::Malformed);
}

TEST_CASE("Framer: splits JSON at line endings") {
    const Framer framer(Framing::JsonLines, max_bytes, {});
    CHECK(drip(framer, "{\"a\":1}\n{}\r\n\n") == std::vector<Bytes>{"{\"a\":1}\n", "{}\r\n", "\n"});
}

TEST_CASE("Framer: rejects an oversized line before it ends") {
    Framer framer(Framing::JsonLines, 10, {});
    CHECK(framer.scan("{123456789") == Outcome::Incomplete);
    CHECK(framer.scan("{1234567890") == Outcome::TooLarge);
    CHECK(Framer(Framing::JsonLines, 10, {}).scan("{12345678\n") == Outcome::Complete);
}
