// Identifies a key without revealing it, and determines which of two keys is the newer. Pure.
#pragma once

#include <functional>
#include <string>

#include "swim/base/bytes.h"

namespace muster::cli {

// Returns the first 8 hex digits of the SHA-256 of the key's bytes, or "?" for invalid base64.
std::string fingerprint(BytesView base64_key);

// Returns true if `next` was generated to replace `previous`: the SHA-256 of a fixed prefix and
// both keys starts with 16 zero bits. Any host with both keys can thus tell later which one is new,
// without stored state. One in 32768 pairs of unrelated keys appears related. Generating a
// successor takes about 65536 hashes, and it has 240 rather than 256 bits of entropy for an
// attacker who has the previous key.
bool follows(BytesView next_base64, BytesView previous_base64);

// Returns a key in base64 that follows `previous`. `random_key` must return 32 random bytes.
std::string make_successor(BytesView previous_base64, const std::function<Bytes()>& random_key);

}  // namespace muster::cli
