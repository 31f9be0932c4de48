// Recognisable keys and keyrings for tests.
#pragma once

#include <string_view>

#include "swim/base/assert.h"
#include "swim/wire/keyring.h"

namespace muster::test {

inline swim::Key key_of(char fill, std::size_t size = 16) {
    return *swim::Key::from_bytes(Bytes(size, fill));
}

// Returns a keyring with one key per letter. The first is the primary key.
inline swim::Keyring ring_of(std::string_view fills) {
    swim::Keyring ring;
    for (const char fill : fills)
        MUSTER_ASSERT(ring.install(key_of(fill)));
    return ring;
}

// Returns the first byte of each key, in order.
inline std::string order(const swim::Keyring& ring) {
    std::string fills;
    for (const swim::Key& each : ring.keys())
        fills += each.bytes()[0];
    return fills;
}

}  // namespace muster::test
