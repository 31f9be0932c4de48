// Byte strings. Names, tags, metadata, payloads and packets are all bytes on this wire: no encoding
// is promised for any of them, so none is assumed (docs/protocol/memberlist.md section 2.3).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace muster {

using Bytes = std::string;
using BytesView = std::string_view;

constexpr std::uint8_t octet(char c) {
    return static_cast<std::uint8_t>(c);
}

// 16 hex digits.
inline Bytes hex16(std::uint64_t number) {
    Bytes text;
    for (unsigned shift = 64; shift > 0; shift -= 4) {
        text.push_back("0123456789abcdef"[(number >> (shift - 4)) & 15U]);
    }
    return text;
}

}  // namespace muster
