#include "agent/platform/format/suggest.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "agent/platform/format/input.h"

namespace muster::format {

std::size_t edit_distance(std::string_view a, std::string_view b) {
    // Entry j of row i is the distance between the first i letters of `a` and the first j letters
    // of `b`. Only the last three rows are needed.
    std::vector<std::size_t> before_last(b.size() + 1);
    std::vector<std::size_t> last(b.size() + 1);
    std::vector<std::size_t> row(b.size() + 1);
    for (std::size_t j = 0; j <= b.size(); ++j)
        row[j] = j;
    for (std::size_t i = 1; i <= a.size(); ++i) {
        before_last.swap(last);
        last.swap(row);
        row[0] = i;
        for (std::size_t j = 1; j <= b.size(); ++j) {
            const std::size_t change = last[j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1);
            row[j] = std::min({last[j] + 1, row[j - 1] + 1, change});
            if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
                row[j] = std::min(row[j], before_last[j - 2] + 1);
        }
    }
    return row[b.size()];
}

std::string closest_match(std::string_view word, const std::vector<std::string>& words) {
    // Allow edits to a third of the word, and at least one. More would produce unrelated
    // suggestions.
    std::size_t best = std::max<std::size_t>(word.size() / 3, 1) + 1;
    std::string found;
    for (const std::string& candidate : words) {
        // The distance is at least the difference in length, so an overlong word costs nothing.
        if (word.size() >= candidate.size() + best)
            continue;
        const std::size_t d = edit_distance(word, candidate);
        if (d < best) {
            best = d;
            found = candidate;
        }
    }
    return found;
}

std::string option_name(const std::string& argument) {
    return argument.size() > 1 && argument[0] == '-' ? argument.substr(0, argument.find('=')) : "";
}

Result<void> check_has_value(const std::vector<std::string>& arguments, const std::string& option,
                             const std::vector<std::string>& values) {
    // Given `--option=` with nothing after the equals sign, CLI11 uses the next argument as the
    // value.
    const auto options_end = std::ranges::find(arguments, "--");
    if (!values.empty() && std::find(arguments.begin(), options_end, option + "=") != options_end)
        return Error{option + "= has no value (check for an empty shell variable)"};
    for (const std::string& value : values) {
        const std::array<std::string, 2> pair{option, value};
        if (!value.starts_with("--") || !std::ranges::contains_subrange(arguments, pair))
            continue;
        return Error{
            fmt::format("{0} has no value before {1} (to use that as the value, write {0}={1})",
                        option, value)};
    }
    return {};
}

std::string whole_number_error(const std::string& text) {
    return parse_uint(text) ? "" : fmt::format("'{}' is not a non-negative integer", text);
}

}  // namespace muster::format
