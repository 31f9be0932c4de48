#include "swim/base/base64.h"

#include <nettle/base64.h>

namespace muster::base64 {

void encode(BytesView bytes, std::string& out) {
    const std::size_t before = out.size();
    out.resize(before + BASE64_ENCODE_RAW_LENGTH(bytes.size()));
    base64_encode_raw(out.data() + before, bytes.size(),
                      reinterpret_cast<const std::uint8_t*>(bytes.data()));
}

// Nettle skips white space, and rejects padding that follows unused bits. So it gets only digits.
bool decode(std::string_view text, Bytes& out) {
    if (text.size() % 4 != 0)
        return false;
    text.remove_suffix(text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0);
    out.resize(BASE64_DECODE_LENGTH(text.size()));
    base64_decode_ctx context{};
    base64_decode_init(&context);
    std::size_t size = out.size();
    const bool ok =
        text.find_first_of("= \t\n\v\f\r") == std::string_view::npos &&
        base64_decode_update(&context, &size, reinterpret_cast<std::uint8_t*>(out.data()),
                             text.size(), text.data()) != 0;
    out.resize(size);
    return ok;
}

}  // namespace muster::base64
