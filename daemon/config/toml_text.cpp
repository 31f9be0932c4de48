#include "daemon/config/toml_text.h"

#include <algorithm>

#include "swim/base/bytes.h"

namespace muster {

namespace {

// Returns the position after the string whose opening quote is at `at`.
std::size_t skip_toml_string(std::string_view text, std::size_t at) {
    const char quote = text[at];
    const std::string_view triple = quote == '"' ? R"(""")" : "'''";
    const std::string_view delimiter =
        text.substr(at).starts_with(triple) ? triple : triple.substr(2);
    at += delimiter.size();
    while (at < text.size() && !text.substr(at).starts_with(delimiter))
        at += text[at] == '\\' && quote == '"' ? 2U : 1U;
    at += delimiter.size();
    // The content of a multi-line string may end with quotes.
    while (delimiter == triple && at < text.size() && text[at] == quote)
        ++at;
    return at;
}

}  // namespace

TomlText::TomlText(std::string_view text) : text_(text) {
    constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";
    if (text_.starts_with(byte_order_mark))
        text_.remove_prefix(byte_order_mark.size());
}

// Outside strings and comments, only a key can have several dots between two separators.
std::optional<unsigned> TomlText::line_of_overlong_key() const {
    std::size_t parts = 1;
    for (std::size_t at = 0; at < text_.size();) {
        const char c = text_[at];
        if (c == '.' && ++parts > max_key_parts) {
            const std::string_view before = text_.substr(0, at);
            return static_cast<unsigned>(std::count(before.begin(), before.end(), '\n') + 1);
        }
        if (c == '=' || c == ',' || c == '\n')
            parts = 1;
        if (c == '"' || c == '\'')
            at = skip_toml_string(text_, at);
        else
            at = c == '#' ? text_.find('\n', at) : at + 1;
    }
    return std::nullopt;
}

std::string_view TomlText::token_at(std::size_t line, std::size_t column) {
    if (line_starts_.empty())
        build_index();
    const std::string_view rest = text_.substr(offsets_.at(line_starts_.at(line - 1) + column - 1));
    return rest.substr(0, rest.find_first_of(" \t\r\n,]}#"));
}

void TomlText::build_index() {
    line_starts_.push_back(0);
    for (std::uint32_t at = 0; at < text_.size(); ++at) {
        const bool is_continuation = (octet(text_[at]) & 0xc0U) == 0x80U;
        if (!is_continuation)
            offsets_.push_back(at);
        if (text_[at] == '\n')
            line_starts_.push_back(static_cast<std::uint32_t>(offsets_.size()));
    }
}

}  // namespace muster
