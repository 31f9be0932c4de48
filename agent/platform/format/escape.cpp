#include "agent/platform/format/escape.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

#include "swim/base/base64.h"
#include "swim/base/hex.h"
#include "swim/base/lists.h"

namespace muster::format {

namespace {

// REQUIRES: a valid UTF-8 sequence of `length` bytes starts at `at`.
std::uint32_t code_point(BytesView bytes, std::size_t at, std::size_t length) {
    const std::uint8_t lead = octet(bytes[at]);
    if (length == 1)
        return lead;
    std::uint32_t value = lead & (0x7fU >> length);
    for (std::size_t i = 1; i < length; ++i)
        value = (value << 6) | (octet(bytes[at + i]) & 0x3fU);
    return value;
}

// Returns true for control characters and for characters that can disguise text.
bool is_unsafe(std::uint32_t c) {
    return c < 0x20 || (c >= 0x7f && c < 0xa0) || c == 0xad ||
           (c >= 0x200b && c <= 0x200f) ||  // zero width, direction marks
           (c >= 0x2028 && c <= 0x202e) ||  // line separators, direction overrides
           (c >= 0x2060 && c <= 0x206f) || c == 0xfeff || (c >= 0xfff9 && c <= 0xfffb) ||
           (c >= 0xe0000 && c <= 0xe0fff);
}

std::size_t columns_of(std::uint32_t c) {
    const auto in = [c](std::uint32_t first, std::uint32_t last) {
        return c >= first && c <= last;
    };
    if (in(0x300, 0x36f) || in(0x1ab0, 0x1aff) || in(0x1dc0, 0x1dff) || in(0x20d0, 0x20ff) ||
        in(0xfe00, 0xfe0f) || in(0xfe20, 0xfe2f)) {
        return 0;
    }
    const bool wide = in(0x1100, 0x115f) || in(0x2e80, 0x303e) || in(0x3041, 0xa4cf) ||
                      in(0xac00, 0xd7a3) || in(0xf900, 0xfaff) || in(0xfe30, 0xfe6f) ||
                      in(0xff00, 0xff60) || in(0xffe0, 0xffe6) || in(0x1f300, 0x1f64f) ||
                      in(0x1f680, 0x1f6ff) || in(0x1f900, 0x1f9ff) || in(0x20000, 0x3fffd);
    return wide ? 2 : 1;
}

void append_hex_escapes(BytesView bytes, std::string& out) {
    for (const char c : bytes) {
        out += "\\x";
        append_hex(c, out);
    }
}

// Appends the JSON escape sequence for `c`. REQUIRES: c < 0x10000
void append_json_escape(std::uint32_t c, std::string& out) {
    if (c == '"' || c == '\\') {
        out += '\\';
        out += static_cast<char>(c);
        return;
    }
    if (c == '\n' || c == '\t') {
        out += c == '\n' ? "\\n" : "\\t";
        return;
    }
    out += "\\u";
    for (unsigned shift = 16; shift > 0; shift -= 4)
        out += hex_digit(c >> (shift - 4));
}

// Returns true if `c` is escaped in JSON. Unsafe characters are included, because JSON may be
// printed to a terminal.
bool is_escaped_in_json(std::uint32_t c) {
    return c == '"' || c == '\\' || (is_unsafe(c) && c < 0x10000);
}

// Matches printable ASCII, the fast path that covers almost all input.
constexpr auto is_plain = [](char c) { return octet(c) >= 0x20 && octet(c) < 0x7f; };

bool is_plain_json(char c) {
    return is_plain(c) && c != '"' && c != '\\';
}

}  // namespace

std::size_t utf8_length(BytesView bytes, std::size_t at) {
    const std::uint8_t lead = octet(bytes[at]);
    if (lead < 0x80)
        return 1;
    const std::size_t length = lead < 0xc2   ? 0
                               : lead < 0xe0 ? 2
                               : lead < 0xf0 ? 3
                               : lead < 0xf5 ? 4
                                             : 0;
    if (length == 0 || bytes.size() - at < length)
        return 0;
    for (std::size_t i = 1; i < length; ++i)
        if ((octet(bytes[at + i]) & 0xc0) != 0x80)
            return 0;
    const std::uint32_t c = code_point(bytes, at, length);
    const bool shortest = length == 2 || (length == 3 ? c >= 0x800 : c >= 0x10000);
    return shortest && c <= 0x10ffff && (c < 0xd800 || c > 0xdfff) ? length : 0;
}

bool is_utf8(BytesView bytes) {
    for (std::size_t at = 0; at < bytes.size();) {
        const std::size_t length = utf8_length(bytes, at);
        if (length == 0)
            return false;
        at += length;
    }
    return true;
}

void append_utf8(BytesView bytes, std::string& out) {
    for (std::size_t at = 0; at < bytes.size();) {
        const std::size_t length = utf8_length(bytes, at);
        if (length == 0)
            out += "\xef\xbf\xbd";
        else
            out += bytes.substr(at, length);
        at += length == 0 ? 1 : length;
    }
}

bool append_json_string(BytesView bytes, std::string& out) {
    bool valid_utf8 = true;
    out += '"';
    for (std::size_t at = 0; at < bytes.size();) {
        std::size_t end = at;
        while (end < bytes.size() && is_plain_json(bytes[end]))
            ++end;
        out += bytes.substr(at, end - at);
        at = end;
        if (at == bytes.size())
            break;
        const std::size_t length = utf8_length(bytes, at);
        if (length == 0)
            out += "\xef\xbf\xbd";
        else if (is_escaped_in_json(code_point(bytes, at, length)))
            append_json_escape(code_point(bytes, at, length), out);
        else
            out += bytes.substr(at, length);
        valid_utf8 = valid_utf8 && length != 0;
        at += length == 0 ? 1 : length;
    }
    out += '"';
    return valid_utf8;
}

void append_base64(BytesView bytes, std::string& out) {
    base64::encode(bytes, out);
}

std::optional<Bytes> decode_base64(std::string_view text) {
    Bytes bytes;
    if (!base64::decode(text, bytes))
        return std::nullopt;
    return bytes;
}

std::string printable(BytesView bytes) {
    std::string out(bytes.begin(), std::ranges::find_if_not(bytes, is_plain));
    for (std::size_t at = out.size(); at < bytes.size();) {
        const std::size_t length = utf8_length(bytes, at);
        const BytesView character = bytes.substr(at, length == 0 ? 1 : length);
        if (length == 0 || is_unsafe(code_point(bytes, at, length)))
            append_hex_escapes(character, out);
        else
            out += character;
        at += character.size();
    }
    return out;
}

std::size_t display_width(std::string_view text) {
    std::size_t columns = 0;
    for (std::size_t at = 0; at < text.size();) {
        const std::size_t length = utf8_length(text, at);
        columns += length == 0 ? 1 : columns_of(code_point(text, at, length));
        at += std::max<std::size_t>(length, 1);
    }
    return columns;
}

std::string percent(double share) {
    return fmt::format("{:.2f}%", 100 * share);
}

}  // namespace muster::format
