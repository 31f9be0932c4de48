// Parses whole numbers. None accepts white space, a plus sign or a prefix such as "0x", and only a
// signed type accepts a minus sign. A number that does not fit the type is invalid.
#pragma once

#include <charconv>
#include <concepts>
#include <optional>
#include <string_view>

namespace muster {

// Removes the number from the start of `text`. Leaves `text` unchanged if it has none.
template <std::integral T>
std::optional<T> take_integer(std::string_view& text, int base = 10) {
    T number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
    if (error != std::errc())
        return std::nullopt;
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    return number;
}

// Returns the number at the start of `text`, whatever follows it.
template <std::integral T>
std::optional<T> leading_integer(std::string_view text, int base = 10) {
    return take_integer<T>(text, base);
}

// Returns nullopt unless all of `text` is one number.
template <std::integral T>
std::optional<T> parse_integer(std::string_view text, int base = 10) {
    const std::optional<T> number = take_integer<T>(text, base);
    return text.empty() ? number : std::nullopt;
}

}  // namespace muster
