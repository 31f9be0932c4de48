// The bytes of the repair messages, and of muster's own keys in pings and acks.
#include "swim/wire/repair_messages.h"

#include <catch2/catch.hpp>
#include <fstream>
#include <nlohmann/json.hpp>

#include "tests/support/vectors.h"
#include "tests/unit/swim/vectors.h"

namespace muster::swim::test {
namespace {

Bytes repair_vector(const char* name) {
    std::ifstream file(muster::test::vectors_file("repair.json"));
    return from_hex(nlohmann::json::parse(file).at(name).get<std::string>());
}

template <class M>
void check_repair_vector(const char* name, const M& message) {
    Bytes bytes;
    encode(message, bytes);
    CHECK(to_hex(bytes) == to_hex(repair_vector(name)));
}

TEST_CASE("Repair messages: encoding and decoding match the golden vectors") {
    Bytes ids;
    append_id(0x01020304, ids);
    append_id(0xFFFEFDFC, ids);
    check_repair_vector("ping_have", Ping{7, "", {}, ids});
    check_repair_vector("ping_pad", Ping{8, "", {}, {}, Bytes(32, 'p')});
    check_repair_vector("ack_have", Ack{9, {}, ids});
    check_repair_vector("want", Want{"n1", ids});
    check_repair_vector("give", Give{ids});

    Scratch scratch;
    CHECK(std::get<Ping>(*decode_message(repair_vector("ping_have"), scratch)).have == ids);
    CHECK(std::get<Ack>(*decode_message(repair_vector("ack_have"), scratch)).have == ids);
    const Bytes want = repair_vector("want").substr(1);
    const Want decoded = std::get<Want>(decode_repair_message(want).value());
    CHECK(decoded.from == "n1");
    MessageIds numbers;
    read_ids(decoded.ids, numbers);
    CHECK(numbers == MessageIds{0x01020304, 0xFFFEFDFC});
}

TEST_CASE("Repair messages: an invalid version, kind or length is rejected") {
    for (const char* hex : {"4e", "4e0102", "4e020201020304", "4e010301020304", "4e0102010203",
                            "4e0101026e31", "4e0101ff6e3101020304"}) {
        CAPTURE(hex);
        CHECK_FALSE(decode_repair_message(from_hex(hex)));
    }
    CHECK(decode_repair_message(from_hex("4e0102") + Bytes(256, 'x')));
    CHECK_FALSE(decode_repair_message(from_hex("4e0102") + Bytes(260, 'x')));
}

TEST_CASE("Repair messages: an extra element of an ack in array form is not an offer") {
    Scratch scratch;
    CHECK(std::get<Ack>(*decode_message(from_hex("029309c0a401020304"), scratch)).have.empty());
}

}  // namespace
}  // namespace muster::swim::test
