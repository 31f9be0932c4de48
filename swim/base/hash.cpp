#include "swim/base/hash.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace muster {

std::uint64_t xxh3_64(BytesView bytes) {
    return XXH3_64bits(bytes.data(), bytes.size());
}

}  // namespace muster
