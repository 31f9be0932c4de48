// Encryption nonces for the simulator. They are random, like real ones, but reproducible from the
// seed.
#pragma once

#include "swim/base/random.h"
#include "swim/wire/seal.h"

namespace muster::sim {

// Returns a random nonce. If `seal` does not encrypt, returns zeros and draws nothing from
// `random`.
inline swim::Nonce nonce_for(const swim::Seal& seal, Random& random) {
    swim::Nonce nonce{};
    if (seal.encrypts())
        for (char& byte : nonce)
            byte = static_cast<char>(random.below(256));
    return nonce;
}

}  // namespace muster::sim
