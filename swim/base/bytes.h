// Byte strings. The protocol specifies no encoding for names, tags, metadata, payloads or packets,
// so muster treats them all as raw bytes (docs/protocol/memberlist.md section 2.3).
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

}  // namespace muster
