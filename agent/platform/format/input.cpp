#include "agent/platform/format/input.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "swim/base/ascii.h"
#include "swim/base/integers.h"

namespace muster::format {

namespace {

constexpr std::string_view white_space = " \t\r\n";

// Returns the number of bytes in a lower-case unit, or nullopt if the unit is unknown.
std::optional<std::uint64_t> size_unit(std::string_view unit) {
    if (unit.empty() || unit == "b")
        return 1;
    const std::size_t power = std::string_view("kmgt").find(unit.front());
    unit.remove_prefix(1);
    if (power == std::string_view::npos || !(unit.empty() || unit == "b" || unit == "ib"))
        return std::nullopt;
    return std::uint64_t{1} << (10 * (power + 1));
}

}  // namespace

std::string_view trim(std::string_view text) {
    const std::size_t begin = text.find_first_not_of(white_space);
    if (begin == std::string_view::npos)
        return text.substr(text.size());
    return text.substr(begin, text.find_last_not_of(white_space) - begin + 1);
}

std::string keyword(std::string_view text) {
    return ascii::lowercase(trim(text));
}

std::vector<std::string> split_list(std::string_view text) {
    std::vector<std::string> elements;
    while (!text.empty()) {
        const std::size_t size = std::min(text.find_first_of(",\n"), text.size());
        if (const std::string_view element = trim(text.substr(0, size)); !element.empty())
            elements.emplace_back(element);
        text.remove_prefix(std::min(size + 1, text.size()));
    }
    return elements;
}

std::optional<std::pair<std::string, std::string>> split_pair(std::string_view text) {
    const std::size_t equals = text.find('=');
    const std::string_view key = trim(text.substr(0, equals));
    if (equals == std::string_view::npos || key.empty())
        return std::nullopt;
    std::string_view value = text.substr(equals + 1);
    if (white_space.contains(text[equals - 1]))
        value = trim(value);
    while (value.ends_with('\n') || value.ends_with('\r'))
        value.remove_suffix(1);
    return std::pair(std::string(key), std::string(value));
}

std::optional<bool> parse_bool(std::string_view text) {
    const std::string word = keyword(text);
    if (word == "true" || word == "yes" || word == "on" || word == "1" || word == "t" ||
        word == "y") {
        return true;
    }
    if (word == "false" || word == "no" || word == "off" || word == "0" || word == "f" ||
        word == "n") {
        return false;
    }
    return std::nullopt;
}

std::optional<std::uint64_t> parse_uint(std::string_view text) {
    return parse_integer<std::uint64_t>(trim(text));
}

std::optional<std::uint64_t> parse_size(std::string_view text) {
    text = trim(text);
    const std::string_view number = text.substr(0, text.find_first_not_of("0123456789."));
    const std::size_t point = number.find('.');
    const std::optional<std::uint64_t> unit = size_unit(keyword(text.substr(number.size())));
    const std::optional<std::uint64_t> whole =
        parse_integer<std::uint64_t>(number.substr(0, point));
    if (!unit || !whole || *whole > std::numeric_limits<std::uint64_t>::max() / *unit)
        return std::nullopt;
    if (point == std::string_view::npos)
        return *whole * *unit;
    // Without a unit, the point in "65.536" is a thousands separator or a mistake.
    constexpr std::size_t max_decimals = 6;  // so that the product below cannot overflow
    const std::string_view decimals = number.substr(point + 1);
    const std::optional<std::uint64_t> fraction = parse_integer<std::uint64_t>(decimals);
    if (!fraction || *unit == 1 || decimals.size() > max_decimals)
        return std::nullopt;
    std::uint64_t bytes = *fraction * *unit;
    for (std::size_t i = 0; i < decimals.size(); ++i)
        bytes /= 10;
    return *whole * *unit + bytes;
}

std::string pair_list_warning(std::string_view text) {
    const auto pair = split_pair(text);
    const std::size_t comma = pair ? pair->second.find(',') : std::string::npos;
    if (comma == std::string::npos || pair->second.find('=', comma) == std::string::npos)
        return {};
    return fmt::format("'{}' is the single tag '{}' with the value '{}' (give each tag separately)",
                       text, pair->first, pair->second);
}

std::string octal_warning(std::string_view text) {
    text = trim(text);
    const std::optional<std::uint64_t> octal = parse_integer<std::uint64_t>(text, 8);
    if (!text.starts_with('0') || !octal || octal == parse_integer<std::uint64_t>(text))
        return {};
    return fmt::format(
        "'{}' is read as the octal number {} (remove the leading zero for a decimal number)", text,
        *octal);
}

}  // namespace muster::format
