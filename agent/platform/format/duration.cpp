#include "agent/platform/format/duration.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <limits>

#include "agent/platform/format/input.h"
#include "swim/base/ascii.h"

namespace muster::format {

namespace {

struct Unit {
    std::string_view name;
    std::int64_t nanoseconds;
};

// Largest first, because duration_to_string() depends on this order.
constexpr Unit units[] = {
    {"d", 86'400'000'000'000},
    {"h", 3'600'000'000'000},
    {"m", 60'000'000'000},
    {"s", 1'000'000'000},
    {"ms", 1'000'000},
    {"us", 1'000},
    {"ns", 1},
};

// The units that are read but never written.
constexpr Unit unit_aliases[] = {
    {"w", 604'800'000'000'000},  {"week", 604'800'000'000'000},
    {"day", 86'400'000'000'000}, {"hr", 3'600'000'000'000},
    {"hour", 3'600'000'000'000}, {"min", 60'000'000'000},
    {"minute", 60'000'000'000},  {"sec", 1'000'000'000},
    {"second", 1'000'000'000},   {"msec", 1'000'000},
    {"millisecond", 1'000'000},  {"\xc2\xb5s", 1'000},  // as Go writes "us"
};

const Unit* find_unit(std::string_view text) {
    if (text == "M")
        return nullptr;
    const std::string name = keyword(text);
    for (const Unit& unit : units)
        if (unit.name == name)
            return &unit;
    for (const Unit& unit : unit_aliases)
        if (unit.name == name || (unit.name.size() > 1 && std::string(unit.name) + "s" == name))
            return &unit;
    return nullptr;
}

// Parses one NUMBER UNIT pair and removes it from the front of `text`. Uses integer arithmetic to
// avoid rounding errors.
bool parse_component(std::string_view& text, std::int64_t& nanoseconds) {
    constexpr std::int64_t max = std::numeric_limits<std::int64_t>::max();
    std::int64_t integer_part = 0;
    std::int64_t fraction = 0;
    std::int64_t fraction_scale = 1;
    std::size_t digits = 0;
    std::size_t at = 0;
    for (; at < text.size() && ascii::is_digit(text[at]); ++at, ++digits) {
        const std::int64_t digit = text[at] - '0';
        if (integer_part > (max - digit) / 10)
            return false;
        integer_part = integer_part * 10 + digit;
    }
    if (at < text.size() && text[at] == '.') {
        for (++at; at < text.size() && ascii::is_digit(text[at]); ++at, ++digits) {
            if (fraction_scale > 100'000)
                return false;  // at most six decimals, so that the product below cannot overflow
            fraction = fraction * 10 + (text[at] - '0');
            fraction_scale *= 10;
        }
    }
    const std::size_t end = std::min(text.find_first_of("0123456789.", at), text.size());
    const Unit* unit = find_unit(trim(text.substr(at, end - at)));
    if (digits == 0 || unit == nullptr || integer_part > max / unit->nanoseconds)
        return false;
    const std::int64_t scaled = fraction * (unit->nanoseconds / fraction_scale) +
                                fraction * (unit->nanoseconds % fraction_scale) / fraction_scale;
    nanoseconds = integer_part * unit->nanoseconds;
    if (nanoseconds > max - scaled)
        return false;
    nanoseconds += scaled;
    text.remove_prefix(end);
    return true;
}

Error malformed_duration(std::string_view text) {
    const std::string_view value = trim(text);
    const std::string_view unit =
        trim(value.substr(std::min(value.find_first_not_of("0123456789."), value.size())));
    const bool has_number = !value.empty() && ascii::is_digit(value.front());
    const char* const cause = has_number && unit.empty()  ? ": it has no unit"
                              : has_number && unit == "M" ? ": M could mean minutes or months"
                                                          : "";
    return Error{fmt::format("'{}' is not a duration{} (examples: 500ms, 3s, 2m, 1h or 1h30m)",
                             text, cause)};
}

}  // namespace

Result<Duration> parse_duration(std::string_view text) {
    std::string_view rest = trim(text);
    if (rest == "0")
        return Duration::zero();
    if (rest.empty())
        return malformed_duration(text);
    Duration total = Duration::zero();
    while (!rest.empty()) {
        std::int64_t part = 0;
        if (!parse_component(rest, part) || Duration(part) > Duration::max() - total)
            return malformed_duration(text);
        total += Duration(part);
    }
    return total;
}

std::string duration_to_string(Duration duration) {
    std::int64_t rest = duration.count();
    std::string text;
    for (const Unit& unit : units) {
        if (unit.nanoseconds > rest || unit.name == "d")
            continue;
        text += std::to_string(rest / unit.nanoseconds);
        text += unit.name;
        rest %= unit.nanoseconds;
    }
    return text.empty() ? "0s" : text;
}

}  // namespace muster::format
