#include "agent/platform/format/saved_text.h"

#include <algorithm>
#include <optional>

#include "swim/base/bytes.h"

namespace muster::format {

namespace {

void append_code_point(unsigned code_point, std::string& out) {
    constexpr unsigned lead_bits[] = {0x00, 0xc0, 0xe0, 0xf0};
    unsigned rest = code_point < 0x80 ? 0 : code_point < 0x800 ? 1 : code_point < 0x10000 ? 2 : 3;
    out += static_cast<char>(lead_bits[rest] | (code_point >> (6 * rest)));
    while (rest-- > 0)
        out += static_cast<char>(0x80U | ((code_point >> (6 * rest)) & 0x3fU));
}

std::optional<std::string> utf16_to_utf8(std::string_view bytes, bool is_big_endian) {
    if (bytes.size() % 2 != 0)
        return std::nullopt;
    std::string text;
    unsigned high = 0;  // the previous unit, if it starts a surrogate pair
    for (std::size_t at = 0; at < bytes.size(); at += 2) {
        const unsigned first = octet(bytes[at]);
        const unsigned second = octet(bytes[at + 1]);
        const unsigned unit = is_big_endian ? (first << 8U) | second : (second << 8U) | first;
        const bool is_high = (unit & 0xfc00U) == 0xd800;
        const bool is_low = (unit & 0xfc00U) == 0xdc00;
        if (is_low != (high != 0))
            return std::nullopt;
        if (is_low)
            append_code_point(0x10000 + ((high & 0x3ffU) << 10U) + (unit & 0x3ffU), text);
        else if (!is_high)
            append_code_point(unit, text);
        high = is_high ? unit : 0;
    }
    if (high != 0)
        return std::nullopt;
    return text;
}

}  // namespace

std::string decode_saved_text(std::string_view bytes) {
    const bool is_big_endian = bytes.starts_with("\xfe\xff");
    if (is_big_endian || bytes.starts_with("\xff\xfe"))
        return utf16_to_utf8(bytes.substr(2), is_big_endian).value_or(std::string(bytes));
    return std::string(bytes.starts_with("\xef\xbb\xbf") ? bytes.substr(3) : bytes);
}

std::vector<std::string> split_lines(std::string_view text) {
    std::vector<std::string> lines;
    while (!text.empty()) {
        std::string_view line = text.substr(0, text.find('\n'));
        text.remove_prefix(std::min(line.size() + 1, text.size()));
        while (line.ends_with('\r'))
            line.remove_suffix(1);
        lines.emplace_back(line);
    }
    return lines;
}

}  // namespace muster::format
