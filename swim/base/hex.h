// Writes bytes and numbers as lowercase hex digits. parse_integer() reads them.
#pragma once

#include <cstdint>

#include "swim/base/bytes.h"

namespace muster {

// Returns the digit for the low four bits of `number`.
constexpr char hex_digit(std::uint64_t number) {
    return "0123456789abcdef"[number & 15U];
}

inline void append_hex(char byte, Bytes& out) {
    out += hex_digit(octet(byte) >> 4U);
    out += hex_digit(octet(byte));
}

inline Bytes encode_hex(BytesView bytes) {
    Bytes text;
    for (const char byte : bytes)
        append_hex(byte, text);
    return text;
}

// Formats `number` as 16 digits.
inline Bytes hex16(std::uint64_t number) {
    Bytes text;
    for (unsigned shift = 64; shift > 0; shift -= 4)
        text += hex_digit(number >> (shift - 4));
    return text;
}

}  // namespace muster
