#include "agent/platform/format/saved_text.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace std::string_literals;

TEST_CASE("decode_saved_text: follows the byte order mark") {
    CHECK(format::decode_saved_text("\ufeffké€😀") == "ké€😀");
    CHECK(format::decode_saved_text("\xff\xfek\0\xe9\0\xac\x20\x3d\xd8\0\xde"s) == "ké€😀");
    CHECK(format::decode_saved_text("\xfe\xff\0k\0\xe9\x20\xac\xd8\x3d\xde\0"s) == "ké€😀");
}

TEST_CASE("decode_saved_text: keeps other bytes and invalid UTF-16") {
    for (const std::string& bytes : {""s, "k\ufeff"s, "k\0\xe9"s, "\xff\xfek"s, "\xff\xfe\x3d\xd8"s,
                                     "\xff\xfe\x3d\xd8k\0"s, "\xff\xfe\0\xde"s}) {
        CHECK(format::decode_saved_text(bytes) == bytes);
    }
}

TEST_CASE("split_lines: removes only the line ends") {
    CHECK(format::split_lines("").empty());
    CHECK(format::split_lines("a\r\n\r\n b \nc\rd\r") == std::vector{"a"s, ""s, " b "s, "c\rd"s});
}
