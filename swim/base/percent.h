// The percent coding of URLs (RFC 3986, section 2.1).
#pragma once

#include <concepts>
#include <cstdint>

#include "swim/base/ascii.h"
#include "swim/base/bytes.h"
#include "swim/base/hex.h"
#include "swim/base/integers.h"

namespace muster {

inline void append_percent_escape(char byte, Bytes& out) {
    out += {'%', ascii::to_upper(hex_digit(octet(byte) >> 4U)),
            ascii::to_upper(hex_digit(octet(byte)))};
}

// Escapes each byte that is not plain.
Bytes percent_encode(BytesView text, std::predicate<char> auto is_plain) {
    Bytes out;
    for (const char c : text)
        if (is_plain(c))
            out += c;
        else
            append_percent_escape(c, out);
    return out;
}

// Escapes the spaces and the bytes outside ASCII of a URL, which may already have other escapes.
inline Bytes percent_encode(BytesView url) {
    return percent_encode(url, [](char c) { return c != ' ' && octet(c) <= 127; });
}

// Keeps a percent sign that two hex digits do not follow.
inline Bytes percent_decode(BytesView text) {
    Bytes out;
    while (!text.empty()) {
        const auto byte = text[0] == '%' && text.size() >= 3
                              ? parse_integer<std::uint8_t>(text.substr(1, 2), 16)
                              : std::nullopt;
        out += byte ? static_cast<char>(*byte) : text[0];
        text.remove_prefix(byte ? 3 : 1);
    }
    return out;
}

}  // namespace muster
