#include "agent/platform/format/escape.h"

#include <catch2/catch.hpp>

using namespace muster;

namespace {

std::string json(BytesView bytes) {
    std::string out;
    format::append_json_string(bytes, out);
    return out;
}

std::string encoded(BytesView bytes) {
    std::string out;
    format::append_base64(bytes, out);
    return out;
}

}  // namespace

TEST_CASE("is_utf8: accepts only strict UTF-8") {
    const auto [bytes, valid] = GENERATE(table<std::string, bool>({
        {"", true},
        {"plain", true},
        {std::string("\0", 1), true},
        {"\xc3\xa9", true},
        {"\xe2\x82\xac", true},
        {"\xf0\x9f\x98\x80", true},
        {"\xf4\x8f\xbf\xbf", true},
        {"\x80", false},
        {"\xff", false},
        {"\xc3", false},
        {"\xc0\x80", false},          // overlong
        {"\xc1\xbf", false},          // overlong
        {"\xe0\x80\x80", false},      // overlong
        {"\xf0\x80\x80\x80", false},  // overlong
        {"\xed\xa0\x80", false},      // a surrogate
        {"\xf4\x90\x80\x80", false},  // above U+10FFFF
        {"\xf5\x80\x80\x80", false},
        {"\xe2\x82", false},
        {"\xe2\x28\xa1", false},
    }));
    CAPTURE(bytes);
    CHECK(format::is_utf8(bytes) == valid);
}

TEST_CASE("append_utf8: replaces each invalid byte separately, as Go does") {
    std::string out;
    format::append_utf8("a\xff\xe2\x82z\xc3\xa9", out);
    CHECK(out == "a\xef\xbf\xbd\xef\xbf\xbd\xef\xbf\xbdz\xc3\xa9");
}

TEST_CASE("append_json_string: escapes quotes and terminal control characters") {
    CHECK(json("") == R"("")");
    CHECK(json("plain text") == R"("plain text")");
    CHECK(json("a\"b\\c\nd\te\x1b[2J\x7f") == R"("a\"b\\c\nd\te\u001b[2J\u007f")");
    CHECK(json(BytesView("\0", 1)) == R"("\u0000")");
    CHECK(json("\xc2\x9b") == R"("\u009b")");  // a one-character CSI
    // Right-to-left override: NOLINTNEXTLINE(misc-misleading-bidirectional)
    CHECK(json("\xe2\x80\xae") == R"("\u202e")");
    CHECK(json("\xc3\xa9\xf0\x9f\x98\x80") == "\"\xc3\xa9\xf0\x9f\x98\x80\"");
}

TEST_CASE("append_json_string: returns false if it replaced invalid bytes") {
    std::string out;
    CHECK(format::append_json_string("ok", out));
    CHECK_FALSE(format::append_json_string("a\xff", out));
    CHECK(out == "\"ok\"\"a\xef\xbf\xbd\"");
}

TEST_CASE("base64: encodes and decodes the standard alphabet with padding") {
    const auto [bytes, text] = GENERATE(table<std::string, std::string>({
        {"", ""},
        {"f", "Zg=="},
        {"fo", "Zm8="},
        {"foo", "Zm9v"},
        {"foob", "Zm9vYg=="},
        {"\xff\xfe\xfd", "//79"},
        {"\xfb\xf0", "+/A="},
    }));
    CHECK(encoded(bytes) == text);
    CHECK(format::decode_base64(text) == bytes);
}

TEST_CASE("decode_base64: rejects invalid input") {
    const auto text = GENERATE(as<std::string>(), "Z", "Zg", "Zg=", "Zg==Zg==", "Zm9v!",
                               "====", "Z===", "Zm 9", "=Zm9", "Zm9v\r\n\r\n", "Zg=A");
    CAPTURE(text);
    CHECK_FALSE(format::decode_base64(text).has_value());
}

TEST_CASE("printable: escapes control characters, invisible characters and invalid UTF-8") {
    const auto [bytes, shown] = GENERATE(table<std::string, std::string>({
        {"node-1", "node-1"},
        {"n\xc3\xb6"
         "de",
         "n\xc3\xb6"
         "de"},
        {"a\x1b[31mred", "a\\x1b[31mred"},
        {"two\nlines\r\t", "two\\x0alines\\x0d\\x09"},
        {"\x7f", "\\x7f"},
        {"\xc2\x9b"
         "2J",
         "\\xc2\\x9b2J"},
        {"\xe2\x80\xae"  // NOLINT(misc-misleading-bidirectional): that is what is escaped
         "abc",
         "\\xe2\\x80\\xae"
         "abc"},
        {"zero\xe2\x80\x8bwidth", "zero\\xe2\\x80\\x8bwidth"},
        {"\xff\xc3", "\\xff\\xc3"},
    }));
    CHECK(format::printable(bytes) == shown);
}

TEST_CASE("display_width: counts terminal columns, not bytes") {
    CHECK(format::display_width("abc") == 3);
    CHECK(format::display_width("n\xc3\xb6"
                                "de") == 4);
    CHECK(format::display_width("\xf0\x9f\x98\x80") == 2);
    CHECK(format::display_width("\u6f22\u5b57") == 4);
    CHECK(format::display_width("e\u0301") == 1);
    CHECK(format::display_width("\xff") == 1);
}
