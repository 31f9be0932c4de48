// TomlText answers the questions about a TOML document's source text that toml++ does not. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace muster {

// toml++ recurses once for each part of a dotted key, without a limit of its own.
inline constexpr std::size_t max_key_parts = 8;

class TomlText {
public:
    // REQUIRES: `text` outlives this object and is smaller than 4 GiB.
    explicit TomlText(std::string_view text);

    // Returns the line of the first key with more than max_key_parts parts, or nullopt. The text
    // need not be valid TOML.
    std::optional<unsigned> line_of_overlong_key() const;

    // Returns the unquoted value that starts at this position. As in toml++, both numbers start at
    // 1 and columns count code points.
    std::string_view token_at(std::size_t line, std::size_t column);

private:
    void build_index();

    std::string_view text_;
    std::vector<std::uint32_t> offsets_;      // the byte offset of each code point
    std::vector<std::uint32_t> line_starts_;  // indexes into offsets_; empty until first needed
};

}  // namespace muster
