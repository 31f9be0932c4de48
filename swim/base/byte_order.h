// Converts between numbers and bytes. A number that is too large for its bytes loses its high bits.
#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>

#include "swim/base/bytes.h"

namespace muster {

// These write `size` bytes. REQUIRES: size <= 8
constexpr void store_big_endian(std::uint64_t number, std::size_t size, char* out) {
#pragma GCC unroll 8  // which makes it one byte swap
    for (std::size_t i = 0; i < size; ++i)
        out[i] = static_cast<char>(number >> (8 * (size - 1 - i)));
}

constexpr void store_little_endian(std::uint64_t number, std::size_t size, char* out) {
    for (std::size_t i = 0; i < size; ++i)
        out[i] = static_cast<char>(number >> (8 * i));
}

inline void append_big_endian(std::uint64_t number, std::size_t size, Bytes& out) {
    std::array<char, sizeof number> bytes{};
    store_big_endian(number, bytes.size(), bytes.data());
    out.append(bytes.data() + bytes.size() - size, size);
}

inline void append_little_endian(std::uint64_t number, std::size_t size, Bytes& out) {
    for (std::size_t i = 0; i < size; ++i)
        out.push_back(static_cast<char>(number >> (8 * i)));
}

// These read all of `bytes`. REQUIRES: bytes.size() <= 8
template <std::unsigned_integral T = std::uint64_t>
constexpr T read_big_endian(BytesView bytes) {
    std::uint64_t number = 0;
    for (const char byte : bytes)
        number = number << 8U | octet(byte);
    return static_cast<T>(number);
}

template <std::unsigned_integral T = std::uint64_t>
constexpr T read_little_endian(BytesView bytes) {
    std::uint64_t number = 0;
    for (std::size_t i = 0; i < bytes.size(); ++i)
        number |= std::uint64_t{octet(bytes[i])} << (8 * i);
    return static_cast<T>(number);
}

// Removes a number from the start of `bytes`. REQUIRES: size <= bytes.size()
constexpr std::uint64_t take_big_endian(std::size_t size, BytesView& bytes) {
    const std::uint64_t number = read_big_endian(bytes.substr(0, size));
    bytes.remove_prefix(size);
    return number;
}

}  // namespace muster
