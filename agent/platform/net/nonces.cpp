#include "agent/platform/net/nonces.h"

#include "agent/platform/os/random.h"

namespace muster::net {

swim::Nonce nonce_for(const swim::Seal& seal) {
    swim::Nonce nonce{};
    if (seal.encrypts())
        os::fill_random(nonce.data(), nonce.size());
    return nonce;
}

}  // namespace muster::net
