#include "agent/frontends/api/handlers/key_text.h"

#include <string>

#include "agent/platform/format/escape.h"
#include "swim/base/ascii.h"

namespace muster::api {

namespace {

bool is_line_break(char c) {
    return c == '\r' || c == '\n';
}

bool is_base64_digit(char c) {
    return ascii::is_alphanumeric(c) || c == '+' || c == '/';
}

// Returns the offset that Serf reports for invalid base64. That is the first misplaced byte, a
// padding byte that lacks its second `=`, or the start of an incomplete last group.
// REQUIRES: `text` is not valid base64.
std::size_t base64_error_offset(std::string_view text) {
    std::size_t digits = 0, padding = 0;  // in the current group of four
    for (std::size_t at = 0; at < text.size(); ++at) {
        const char c = text[at];
        if (is_line_break(c))
            continue;
        if (digits + padding == 4) {
            if (padding > 0)
                return at;
            digits = 0;
        }
        if (padding > 0 && c != '=')
            return at - 1;
        if (c == '=' ? digits < 2 : !is_base64_digit(c))
            return at;
        ++(c == '=' ? padding : digits);
    }
    return padding > 0 ? text.size() : text.size() - digits;
}

}  // namespace

Result<Bytes> decode_key_text(std::string_view text) {
    std::string joined(text);
    std::erase_if(joined, is_line_break);
    std::optional<Bytes> decoded = format::decode_base64(joined);
    if (!decoded) {
        return Error{"illegal base64 data at input byte " +
                     std::to_string(base64_error_offset(text))};
    }
    return *std::move(decoded);
}

}  // namespace muster::api
