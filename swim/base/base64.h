// Padded base64 in the standard alphabet. Both functions write only into the caller's buffer, so
// that a key can be wiped afterwards.
#pragma once

#include <string>
#include <string_view>

#include "swim/base/bytes.h"

namespace muster::base64 {

// Appends the encoding of `bytes`.
void encode(BytesView bytes, std::string& out);
// Replaces the contents of `out`. Returns false for any other character, including white space.
// Unused bits before the padding are ignored, as in Go.
[[nodiscard]] bool decode(std::string_view text, Bytes& out);

}  // namespace muster::base64
