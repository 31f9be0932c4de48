// The helpers for text and bytes in swim/base.
#include <catch2/catch.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "swim/base/ascii.h"
#include "swim/base/byte_order.h"
#include "swim/base/hex.h"
#include "swim/base/integers.h"
#include "swim/base/lists.h"
#include "swim/base/percent.h"

namespace muster {
namespace {

TEST_CASE("ascii: a byte beside or above the letters has no class and keeps its case") {
    CHECK(ascii::lowercase("@AZ[`az{\xc4") == "@az[`az{\xc4");
    CHECK(ascii::uppercase("@AZ[`az{\xe4") == "@AZ[`AZ{\xe4");
    CHECK(ascii::has_only("azAZ09-", ascii::is_alphanumeric, "-"));
    for (const char c : std::string_view("/:@[`{\xe4\0", 8))
        CHECK_FALSE(ascii::has_only({&c, 1}, ascii::is_alphanumeric, "-"));
}

TEST_CASE("parse_integer: accepts only one whole number that fits") {
    CHECK(parse_integer<std::uint8_t>("0255") == 255);
    CHECK(parse_integer<std::uint8_t>("fF", 16) == 255);
    CHECK(parse_integer<int>("-1") == -1);
    for (const char* text : {"", "256", "-1", "+1", " 1", "1 ", "0x1", "1.0"})
        CHECK_FALSE(parse_integer<std::uint8_t>(text));
}

TEST_CASE("take_integer: removes a number, and nothing else") {
    std::string_view text = "12 300";
    CHECK(take_integer<std::uint8_t>(text) == 12);
    CHECK_FALSE(take_integer<std::uint8_t>(text));
    CHECK(text == " 300");
    CHECK(leading_integer<int>("7s") == 7);
}

TEST_CASE("hex: keeps leading zeros") {
    CHECK(encode_hex(Bytes("\x00\x0a\xff", 3)) == "000aff");
    CHECK(hex16(0xabc) == "0000000000000abc");
}

TEST_CASE("percent: a URL keeps its escapes, and a stray percent sign is text") {
    CHECK(percent_encode("/a b%2F\xc3\xa4") == "/a%20b%2F%C3%A4");
    CHECK(percent_decode("%2f%C3%a4+") == "/\xc3\xa4+");
    CHECK(percent_decode("%%zz%-1%4") == "%%zz%-1%4");
}

TEST_CASE("byte order: writes the low bytes of a number, and reads them back") {
    Bytes bytes;
    append_big_endian(0xff0102f3, 3, bytes);
    append_little_endian(0xff0102f3, 3, bytes);
    CHECK(bytes == "\x01\x02\xf3\xf3\x02\x01");
    BytesView rest = bytes;
    CHECK(take_big_endian(3, rest) == 0x0102f3);
    CHECK(read_little_endian(rest) == 0x0102f3);
    store_big_endian(0x0405, 2, bytes.data());
    store_little_endian(0x0405, 2, bytes.data() + 2);
    CHECK(bytes == "\x04\x05\x05\x04\x02\x01");
}

TEST_CASE("lists: separators stand only between items, and the rest is counted") {
    const std::vector<std::string> names{"a", "b", "c"};
    CHECK(join(names) == "a, b, c");
    CHECK(join_first(names, 3, std::identity()) == "a, b, c");
    CHECK(join_first(names, 1, std::identity()) == "a and 2 more");
    std::string list;
    append_item(list, "a");
    append_item(list, "b", "; ");
    CHECK(list == "a; b");
    CHECK(pluralize(0, "key", "keys") == "0 keys");
    CHECK(pluralize(1, "key", "keys") == "1 key");
}

}  // namespace
}  // namespace muster
