// The kernel's random generator. These functions block until it is seeded.
#pragma once

#include <unistd.h>

#include <cstdint>

#include "swim/base/assert.h"

namespace muster::os {

// REQUIRES: size <= 256. A request this small cannot fail.
inline void fill_random(void* bytes, std::size_t size) {
    const int status = ::getentropy(bytes, size);
    MUSTER_ASSERT(status == 0);
}

// Returns a seed or an ID. It is never 0.
inline std::uint64_t random_number() {
    std::uint64_t number = 0;
    while (number == 0)
        fill_random(&number, sizeof number);
    return number;
}

}  // namespace muster::os
