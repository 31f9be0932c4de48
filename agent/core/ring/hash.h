// Builds the inputs of the ring's hash function, XXH3 (swim/base/hash.h). Their byte layout is part
// of the specification (docs/protocol/ring.md, "Hash").
#pragma once

#include <cstdint>

#include "swim/base/bytes.h"
#include "swim/base/hash.h"

namespace muster::ring {

using muster::xxh3_64;

// Computes XXH3(prefix || u32le(j)) for many values of j without copying the prefix each time.
class HashSeries {
public:
    // Sets the prefix to the concatenation of `first` and `second`.
    void begin(BytesView first, BytesView second = {});
    // REQUIRES: begin() has been called.
    std::uint64_t operator()(std::uint32_t j);

private:
    Bytes buffer_;  // the prefix followed by the most recent j
};

}  // namespace muster::ring
