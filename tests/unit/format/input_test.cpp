#include "agent/platform/format/input.h"

#include <catch2/catch.hpp>

using namespace muster;

TEST_CASE("split_list: ignores spaces, line endings and empty elements") {
    CHECK(format::split_list(" a, b c,,d\r\ne,\n") ==
          std::vector<std::string>{"a", "b c", "d", "e"});
    CHECK(format::split_list(" , ").empty());
}

TEST_CASE("split_pair: trims the value only if the pair is spaced") {
    using Pair = std::pair<std::string, std::string>;
    CHECK(format::split_pair(" a = b=c \r\n") == Pair{"a", "b=c"});
    CHECK(format::split_pair("a= b \r\n") == Pair{"a", " b "});
    CHECK(format::split_pair("a=") == Pair{"a", ""});
    CHECK_FALSE(format::split_pair(" =b"));
    CHECK_FALSE(format::split_pair("a"));
}

TEST_CASE("parse_bool: accepts the usual words in any letter case") {
    for (const char* text : {"true", "YES", "On", "1\r", "t", "Y"})
        CHECK(format::parse_bool(text) == true);
    for (const char* text : {"False", "no", " OFF", "0", "F", "n"})
        CHECK(format::parse_bool(text) == false);
    for (const char* text : {"", "2", "none"})
        CHECK_FALSE(format::parse_bool(text).has_value());
}

TEST_CASE("parse_size: units are powers of 1024, and unclear forms are refused") {
    CHECK(format::parse_size("4096") == 4096U);
    CHECK(format::parse_size("10 B") == 10U);
    CHECK(format::parse_size("64k") == 64U << 10U);
    CHECK(format::parse_size("64MB\n") == 64U << 20U);
    CHECK(format::parse_size("1.5 GiB") == 3U << 29U);
    for (const char* text :
         {"", "MB", "-1", "65.536", "1,5MB", "1.MB", "1.2.3MB", "5 Mbit", "16777216TB"}) {
        CAPTURE(text);
        CHECK_FALSE(format::parse_size(text));
    }
}

TEST_CASE("pair_list_warning, octal_warning: stay silent for a value with one reading") {
    CHECK_FALSE(format::pair_list_warning("role=web, zone=a").empty());
    CHECK(format::pair_list_warning("roles=web,db").empty());
    CHECK_FALSE(format::octal_warning("010").empty());
    for (const char* text : {"0", "07", "08", "10", "0x10"})
        CHECK(format::octal_warning(text).empty());
}
