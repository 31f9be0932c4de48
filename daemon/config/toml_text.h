// TomlText prepares a document for toml++, and keeps the source text that toml++ discards. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace muster {

// toml++ recurses once for each part of a dotted key, without a limit of its own.
inline constexpr std::size_t max_key_parts = 8;

// A value that does not start with a quote or a bracket. It may be valid, like a number.
struct BareValue {
    std::string_view table;  // the name in the last [header], if there is one
    std::string_view key;
    std::string_view text;
    bool is_in_list = false;
    bool is_in_inline_table = false;
};

class TomlText {
public:
    // `text` need not be valid TOML.
    explicit TomlText(std::string_view text);
    ~TomlText();  // wipes the text, which may hold a key

    // Returns an equivalent document with the same line numbers, in which escapes replace all
    // non-ASCII characters. toml++ 3.3 and 3.4 have undefined behaviour for an umlaut in a key.
    std::string_view ascii() const { return text_; }
    // Returns the line of the first key with more than max_key_parts parts, or nullopt.
    std::optional<unsigned> line_of_overlong_key() const { return overlong_key_; }
    // Returns the line of the first non-ASCII space outside strings and comments, or nullopt.
    std::optional<unsigned> line_of_unicode_space() const { return unicode_space_; }
    // Returns the line of the first curly quote that takes the place of a straight one, or nullopt.
    std::optional<unsigned> line_of_curly_quote() const { return curly_quote_; }
    // Returns the bare values that start on a line, up to this column. They refer to ascii().
    std::vector<BareValue> bare_values(std::size_t line, std::size_t column) const;
    // Returns the unquoted value that starts at this position of ascii(). Both numbers start at 1.
    std::string_view token_at(std::size_t line, std::size_t column) const;

private:
    std::string text_;
    std::vector<std::size_t> line_starts_{0};
    std::optional<unsigned> overlong_key_;
    std::optional<unsigned> unicode_space_;
    std::optional<unsigned> curly_quote_;
};

}  // namespace muster
