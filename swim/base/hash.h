// 64-bit XXH3 with seed 0. Used wherever all members must compute the same value: ring points
// (docs/protocol/ring.md, "Hash") and probe slots. Changing the hash or the seed changes every
// ring.
//
// Only hash.cpp includes the xxHash library.
#pragma once

#include <cstdint>

#include "swim/base/bytes.h"

namespace muster {

std::uint64_t xxh3_64(BytesView bytes);

}  // namespace muster
