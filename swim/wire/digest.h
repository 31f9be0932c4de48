// SHA-256, HMAC-SHA-256 and the fingerprints of keys.
#pragma once

#include <initializer_list>
#include <string>

#include "swim/base/bytes.h"

namespace muster::swim {

inline constexpr std::size_t digest_size = 32;

// These hash the concatenation of `parts`.
Bytes sha256(std::initializer_list<BytesView> parts);
Bytes hmac_sha256(BytesView key, std::initializer_list<BytesView> parts);

// Identifies a key without revealing it. Returns the first 8 hex digits of its SHA-256.
std::string key_fingerprint(BytesView key);

}  // namespace muster::swim
