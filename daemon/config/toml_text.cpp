#include "daemon/config/toml_text.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/platform/format/escape.h"
#include "agent/platform/format/input.h"
#include "agent/platform/format/typography.h"
#include "swim/wire/keyring.h"

namespace muster {

namespace {

// Returns the size of the string, comment or other character at the start of `text`. It may exceed
// the text if the token has no end.
std::size_t toml_token_size(std::string_view text) {
    const char quote = text[0];
    if (quote != '"' && quote != '\'') {
        return quote == '#' ? text.find('\n')
                            : std::max<std::size_t>(format::utf8_length(text, 0), 1);
    }
    const std::string_view triple = quote == '"' ? R"(""")" : "'''";
    const std::string_view delimiter = text.starts_with(triple) ? triple : triple.substr(2);
    std::size_t at = delimiter.size();
    while (at < text.size() && !text.substr(at).starts_with(delimiter))
        at += text[at] == '\\' && quote == '"' ? 2U : 1U;
    at += delimiter.size();
    // The content of a multi-line string may end with quotes.
    while (delimiter == triple && at < text.size() && text[at] == quote)
        ++at;
    return at;
}

// Rewrites a 'literal' string as a "basic" one, which can contain escapes.
std::string to_basic_string(std::string_view literal) {
    const std::size_t quotes = literal.starts_with("'''") ? 3 : 1;
    std::string basic;
    for (std::size_t at = 0; at < literal.size(); ++at) {
        const char c = literal[at];
        if (c == '\\' || c == '"')
            basic += '\\';
        basic += c == '\'' && (at < quotes || at + quotes >= literal.size()) ? '"' : c;
    }
    return basic;
}

// Returns the code point of the non-ASCII character at the start of `text`, or 0 if there is none.
unsigned leading_code_point(std::string_view text) {
    const std::size_t size = format::utf8_length(text, 0);
    if (size <= 1)
        return 0;
    unsigned code_point = octet(text[0]) & (0x7fU >> size);
    for (const char byte : text.substr(1, size - 1))
        code_point = (code_point << 6U) | (octet(byte) & 0x3fU);
    return code_point;
}

// Returns true for the non-ASCII spaces that toml++ trims after a line-ending backslash.
bool is_unicode_space(unsigned code_point) {
    constexpr std::u32string_view others = U"\u00a0\u1680\u180e\u202f\u205f\u2060\u3000\ufeff";
    return (code_point >= 0x2000 && code_point <= 0x200b) ||
           others.contains(static_cast<char32_t>(code_point));
}

// Where no escape is possible, a non-ASCII character becomes '?', which TOML allows in the same
// places. Invalid UTF-8 is kept, so that toml++ reports it.
void append_as_ascii(std::string_view token, std::string& out) {
    bool follows_backslash = false;
    bool is_trimming = false;  // only white space has followed a backslash
    for (std::size_t at = 0, size = 0; at < token.size(); at += size) {
        size = std::max<std::size_t>(format::utf8_length(token, at), 1);
        const unsigned code_point = leading_code_point(token.substr(at));
        if (is_trimming && is_unicode_space(code_point))
            continue;
        is_trimming = (is_trimming || follows_backslash) && octet(token[at]) <= ' ';
        if (size > 1 && token[0] == '"' && !follows_backslash)
            out += fmt::format("\\U{:08x}", code_point);
        else
            out += size > 1 ? '?' : token[at];
        follows_backslash = token[at] == '\\' && !follows_backslash;
    }
}

// A curly quote is ordinary text in a comment, and in a string that ends properly.
bool has_misplaced_curly_quote(std::string_view token) {
    if (token[0] == '#' || token.starts_with(R"(""")") || token.starts_with("'''"))
        return false;
    const std::string_view first_line = token.substr(0, token.find('\n'));
    const bool is_whole_string = first_line == token && token.back() == token[0];
    return !is_whole_string && format::has_curly_quote(first_line);
}

}  // namespace

TomlText::TomlText(std::string_view text) {
    constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";
    if (text.starts_with(byte_order_mark))
        text.remove_prefix(byte_order_mark.size());
    text_.reserve(2 * text.size());
    const auto line = [this] { return static_cast<unsigned>(std::ranges::count(text_, '\n') + 1); };
    std::size_t parts = 1;
    while (!text.empty()) {
        // Outside strings and comments, only a key can have several dots between two separators.
        const char c = text[0];
        if (c == '.' && ++parts > max_key_parts && !overlong_key_)
            overlong_key_ = line();
        if (c == '=' || c == ',' || c == '\n')
            parts = 1;
        if (!unicode_space_ && is_unicode_space(leading_code_point(text)))
            unicode_space_ = line();
        const std::string_view token = text.substr(0, toml_token_size(text));
        text.remove_prefix(token.size());
        if (!curly_quote_ && has_misplaced_curly_quote(token))
            curly_quote_ = line();
        if (c == '\'' && std::ranges::any_of(token, [](char b) { return octet(b) > 127; }))
            append_as_ascii(to_basic_string(token), text_);
        else
            append_as_ascii(token, text_);
    }
    for (std::size_t at = 0; at < text_.size(); ++at)
        if (text_[at] == '\n')
            line_starts_.push_back(at + 1);
}

TomlText::~TomlText() {
    swim::wipe(text_);
}

std::vector<BareValue> TomlText::bare_values(std::size_t line, std::size_t column) const {
    const auto start_of = [this](std::size_t number) {
        return number - 1 < line_starts_.size() ? line_starts_[number - 1] : text_.size();
    };
    std::vector<BareValue> values;
    std::string brackets;  // the open lists and inline tables
    std::string_view table;
    std::string_view key;
    std::size_t key_start = 0;
    bool expects_value = false;
    const std::size_t end = std::min(start_of(line) + column, start_of(line + 1));
    for (std::size_t at = 0, size = 0; at < end; at += size) {
        const std::string_view rest = ascii().substr(at);
        size = std::min(toml_token_size(rest), rest.size());
        const char c = rest[0];
        if (c == '=') {
            key = format::trim(ascii().substr(key_start, at - key_start));
            expects_value = true;
        } else if (c == ',' || c == '\n' || (expects_value && (c == '[' || c == '{'))) {
            if (c == '[' || c == '{')
                brackets += c;
            expects_value = brackets.ends_with('[');
            key_start = at + 1;
        } else if (c == '[' && brackets.empty()) {
            table = format::trim(rest.substr(1, rest.find_first_of("]\n") - 1));
        } else if ((c == ']' || c == '}') && !brackets.empty()) {
            brackets.pop_back();
            expects_value = false;
        } else if (c == '"' || c == '\'') {
            expects_value = false;
        } else if (expects_value && c != '#' && octet(c) > ' ') {
            const std::string_view text =
                rest.substr(0, rest.find_first_of(brackets.empty() ? "#\n" : "#\n,]}"));
            if (at >= start_of(line)) {
                values.push_back({table, key, format::trim(text), brackets.ends_with('['),
                                  brackets.contains('{')});
            }
            size = text.size();
            expects_value = false;
        }
    }
    return values;
}

std::string_view TomlText::token_at(std::size_t line, std::size_t column) const {
    const std::string_view rest = ascii().substr(line_starts_.at(line - 1) + column - 1);
    return rest.substr(0, rest.find_first_of(" \t\r\n,]}#"));
}

}  // namespace muster
