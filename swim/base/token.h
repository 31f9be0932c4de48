// Compares secret tokens.
#pragma once

#include "swim/base/bytes.h"

namespace muster {

// Returns true if `given` equals `token`. It takes the same time for all wrong tokens of one
// length, so that timing reveals nothing about the token.
inline bool is_token(BytesView given, BytesView token) {
    std::size_t difference = given.size() ^ token.size();
    for (std::size_t i = 0; i < given.size() && !token.empty(); ++i)
        difference |= static_cast<std::size_t>(octet(given[i]) ^ octet(token[i % token.size()]));
    return difference == 0;
}

}  // namespace muster
