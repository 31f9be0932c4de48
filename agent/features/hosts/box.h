// Box encrypts and authenticates with AES-256-GCM, under a key that is derived for one purpose.
//
// The nonce is an HMAC of the message. Different messages thus get different nonces without any
// randomness, even on a virtual machine that is resumed twice. Pure.
#pragma once

#include <optional>

#include "swim/wire/cipher.h"

namespace muster::hosts {

inline constexpr std::size_t box_overhead = swim::nonce_size + swim::tag_size;

// Returns the HMAC-SHA-256 of the concatenated `parts` under `parent`, as a key.
swim::Key derive_key(const swim::Key& parent, std::initializer_list<BytesView> parts);

class Box {
public:
    Box(const swim::Key& key, BytesView purpose);

    Bytes seal(BytesView associated, BytesView plain);
    // Returns nullopt unless the key, the purpose and `associated` are those of seal().
    std::optional<Bytes> open(BytesView associated, BytesView sealed);

private:
    swim::Key nonce_key_;
    swim::Cipher cipher_;
};

}  // namespace muster::hosts
