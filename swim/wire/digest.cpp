#include "swim/wire/digest.h"

#include <nettle/hmac.h>
#include <nettle/sha2.h>

#include "swim/base/hex.h"
#include "swim/wire/keyring.h"
#include "swim/wire/nettle_digest.h"

namespace muster::swim {

namespace {

static_assert(digest_size == SHA256_DIGEST_SIZE);

const std::uint8_t* digest_input(BytesView bytes) {
    return reinterpret_cast<const std::uint8_t*>(bytes.empty() ? "" : bytes.data());
}

}  // namespace

Bytes sha256(std::initializer_list<BytesView> parts) {
    sha256_ctx state{};
    sha256_init(&state);
    for (const BytesView part : parts)
        sha256_update(&state, part.size(), digest_input(part));
    Bytes digest(digest_size, '\0');
    write_digest(sha256_digest, state, digest);
    wipe(std::span(reinterpret_cast<char*>(&state), sizeof state));
    return digest;
}

Bytes hmac_sha256(BytesView key, std::initializer_list<BytesView> parts) {
    hmac_sha256_ctx state{};
    hmac_sha256_set_key(&state, key.size(), digest_input(key));
    for (const BytesView part : parts)
        hmac_sha256_update(&state, part.size(), digest_input(part));
    Bytes digest(digest_size, '\0');
    write_digest(hmac_sha256_digest, state, digest);
    wipe(std::span(reinterpret_cast<char*>(&state), sizeof state));
    return digest;
}

std::string key_fingerprint(BytesView key) {
    return encode_hex(sha256({key}).substr(0, 4));
}

}  // namespace muster::swim
