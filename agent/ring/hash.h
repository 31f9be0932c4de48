// What the ring's one hash (swim/base/hash.h) is fed with (docs/ring.md, "Hash"): part of the
// function's specification.
#pragma once

#include <cstdint>

#include "swim/base/bytes.h"
#include "swim/base/hash.h"

namespace muster::ring {

using muster::xxh3_64;

// Appends little-endian, as everything that is hashed here is written.
void append_u16(std::uint64_t value, Bytes& out);
void append_u32(std::uint64_t value, Bytes& out);
void append_u64(std::uint64_t value, Bytes& out);

// XXH3(prefix || u32le(j)) for one prefix and many j, without copying the prefix again.
class HashSeries {
public:
    // The prefix is one after the other.
    void begin(BytesView first, BytesView second = {});
    // REQUIRES: begin()
    std::uint64_t operator()(std::uint32_t j);

private:
    Bytes buffer_;  // the prefix, and the last j
};

}  // namespace muster::ring
