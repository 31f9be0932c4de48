// The section of a document that holds the user's keys and values. Pure.
#pragma once

#include <cstdint>
#include <map>

#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace muster::data {

// Keys and values are arbitrary bytes.
using Values = std::map<Bytes, Bytes, std::less<>>;

struct VersionedValues {
    // Counts the writes, so that restoring earlier values gives a new hash. It orders nothing.
    std::uint64_t version = 0;
    Values values = {};
};

// Returns the canonical encoding: equal arguments give equal bytes.
Bytes encode_values(std::uint64_t version, const Values& values);
// Returns an error if `section` is malformed or too large. An empty section has no values.
Result<VersionedValues> decode_values(BytesView section);

}  // namespace muster::data
