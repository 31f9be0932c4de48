// The helpers for text and bytes in swim/base.
#include <catch2/catch.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "swim/base/ascii.h"
#include "swim/base/integers.h"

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

}  // namespace
}  // namespace muster
