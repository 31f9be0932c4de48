#include "agent/platform/format/filter_warnings.h"

#include <fmt/format.h>

#include "agent/platform/format/input.h"

namespace muster::format {

namespace {

bool is_one_of(char c, std::string_view characters) {
    return characters.find(c) != std::string_view::npos;
}

// Returns true if `c` is more likely a shell's wildcard than a repetition of `before`. Inside a
// word, as in "n0*1" or "web-?1", a repetition is plausible.
bool is_shell_wildcard(char before, char c, char after) {
    if (is_one_of(before, ".)]} "))
        return false;
    // The start of a pattern, as in "*mail", has nothing to repeat.
    if (is_one_of(before, "|^"))
        return is_one_of(c, "*?");
    const bool ends_word = is_one_of(after, "|)$-_");
    if (c == '?')
        return ends_word && is_one_of(before, "-_");
    return c == '*' && (ends_word || after == '.' || is_one_of(before, "-_("));
}

}  // namespace

std::string wildcard_warning(std::string_view regex, std::size_t start) {
    // The author of an escape or a class knows that this is a regex.
    if (regex.empty() || regex.find_first_of("\\[") != std::string_view::npos)
        return {};
    std::string meant(regex.substr(0, start));
    for (std::size_t at = start; at < regex.size(); ++at) {
        const char before = at > start ? regex[at - 1] : '^';
        const char after = at + 1 < regex.size() ? regex[at + 1] : '$';
        if (is_shell_wildcard(before, regex[at], after))
            meant += regex[at] == '*' ? ".*" : ".";
        else
            meant += regex[at];
    }
    if (meant == regex)
        return {};
    return fmt::format("'{}' is read as a regex, not as a shell pattern (did you mean '{}'?)",
                       regex, meant);
}

std::string member_regex_warning(std::string_view regex) {
    if (is_one_of(',', regex) && regex.find_first_of("\\[{") == std::string_view::npos)
        return fmt::format("'{}' is read as a regex, not as a list (separate names with |)", regex);
    return wildcard_warning(regex);
}

std::string event_list_warning(std::string_view list) {
    for (const std::string& filter : split_list(list)) {
        const auto name_has = [&](std::string_view part) {
            return filter.find(part, filter.find(':')) != std::string::npos;
        };
        if (name_has(" #") || name_has("\t#"))
            return "the comment in '" + filter + "' is a part of the event's name (remove it)";
        if (name_has(" user:") || name_has(" query:") || name_has(" member-"))
            return "'" + filter + "' is a single event (separate events with commas)";
        if (name_has("*")) {
            return "the * in '" + filter +
                   "' is not a wildcard (list each name, or omit the name for all)";
        }
    }
    return {};
}

}  // namespace muster::format
