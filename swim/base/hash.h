// XXH3, 64 bits, seed 0: the hash of all that members compute alike, the ring's points
// (docs/ring.md, "Hash") and the slots of probes. Another hash, or another seed, is another ring.
//
// The library is compiled into hash.cpp, and included nowhere else.
#pragma once

#include <cstdint>

#include "swim/base/bytes.h"

namespace muster {

std::uint64_t xxh3_64(BytesView bytes);

}  // namespace muster
