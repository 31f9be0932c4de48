// Decodes the base64 keys that clients send, with Serf's error messages. Pure.
#pragma once

#include <string_view>

#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace muster::api {

// Decodes padded base64 with the standard alphabet. Like Serf, it ignores line breaks, and fails
// with "illegal base64 data at input byte N" for the same N. It does not check the key's size.
Result<Bytes> decode_key_text(std::string_view text);

}  // namespace muster::api
