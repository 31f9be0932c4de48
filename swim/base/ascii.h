// The classes and the case of ASCII characters. Unlike <cctype>, these ignore the locale. Any other
// byte is in no class, and keeps its case.
#pragma once

#include <algorithm>
#include <concepts>
#include <string>
#include <string_view>

namespace muster::ascii {

constexpr bool is_digit(char c) {
    return c >= '0' && c <= '9';
}
constexpr bool is_lower(char c) {
    return c >= 'a' && c <= 'z';
}
constexpr bool is_upper(char c) {
    return c >= 'A' && c <= 'Z';
}
constexpr bool is_letter(char c) {
    return is_lower(c) || is_upper(c);
}
constexpr bool is_alphanumeric(char c) {
    return is_letter(c) || is_digit(c);
}
constexpr bool is_lower_or_digit(char c) {
    return is_lower(c) || is_digit(c);
}

// Returns true if each character is in the class or among `others`, so also for an empty text.
constexpr bool has_only(std::string_view text, std::predicate<char> auto is_in_class,
                        std::string_view others = {}) {
    return std::ranges::all_of(text, [&](char c) { return is_in_class(c) || others.contains(c); });
}

constexpr char to_lower(char c) {
    return is_upper(c) ? static_cast<char>(c - 'A' + 'a') : c;
}
constexpr char to_upper(char c) {
    return is_lower(c) ? static_cast<char>(c - 'a' + 'A') : c;
}

inline std::string lowercase(std::string_view text) {
    std::string result(text);
    for (char& c : result)
        c = to_lower(c);
    return result;
}

inline std::string uppercase(std::string_view text) {
    std::string result(text);
    for (char& c : result)
        c = to_upper(c);
    return result;
}

}  // namespace muster::ascii
