// The rules for a key of member data or of the shared settings. Pure.
#pragma once

#include "agent/platform/format/escape.h"
#include "swim/base/lists.h"
#include "swim/base/result.h"

namespace muster::data {

inline constexpr std::size_t max_key_size = 255;

// Returns an error such as "the key is 3 bytes over the limit of 255".
inline Error over_limit(const std::string& what, std::size_t size, std::size_t limit) {
    return {what + " " + pluralize(size - limit, "byte", "bytes") + " over the limit of " +
            std::to_string(limit)};
}

inline Result<void> check_key(BytesView key) {
    if (key.size() > max_key_size)
        return over_limit("the key is", key.size(), max_key_size);
    if (key.empty() || format::printable(key) != key)
        return Error{"a key must be printable UTF-8 text, got '" + format::printable(key) + "'"};
    return {};
}

}  // namespace muster::data
