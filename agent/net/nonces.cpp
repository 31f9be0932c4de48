#include "agent/net/nonces.h"

#include <sys/random.h>

#include "swim/base/assert.h"

namespace muster::net {

swim::Nonce nonce_for(const swim::Seal& seal) {
    swim::Nonce nonce{};
    if (seal.encrypts()) {
        // getrandom() blocks until the kernel's generator is seeded. After that, a request this
        // small neither fails nor returns fewer bytes. A zero nonce must never be used to encrypt.
        const ssize_t size = getrandom(nonce.data(), nonce.size(), 0);
        MUSTER_ASSERT(size == static_cast<ssize_t>(nonce.size()));
    }
    return nonce;
}

}  // namespace muster::net
