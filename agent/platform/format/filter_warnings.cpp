#include "agent/platform/format/filter_warnings.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/platform/format/input.h"

namespace muster::format {

namespace {

bool is_one_of(char c, std::string_view characters) {
    return characters.contains(c);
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

constexpr std::string_view blanks = " \t\r\n";

// A test in tests/unit/hooks/event_set_test.cpp checks that this covers every kind of event.
bool looks_like_filter(std::string_view word) {
    constexpr std::string_view words[] = {"all", "user", "query", "start", "gap", "conflict"};
    constexpr std::string_view prefixes[] = {"user:",    "query:",  "member-", "members-",
                                             "service-", "leader-", "quorum-", "ring-",
                                             "kv-",      "lock-",   "job-",    "host-"};
    return std::ranges::count(words, word) > 0 || word.ends_with("-leader") ||
           std::ranges::any_of(prefixes, [word](auto prefix) { return word.starts_with(prefix); });
}

// Returns true if a word after the first looks like a filter.
bool has_further_filter(std::string_view name) {
    for (std::size_t blank = name.find_first_of(blanks); blank != std::string_view::npos;) {
        const std::size_t start = blank + 1;
        blank = name.find_first_of(blanks, start);
        if (looks_like_filter(name.substr(start, blank - start)))
            return true;
    }
    return false;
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
        const std::size_t colon = filter.find(':');
        if (colon == std::string::npos)
            continue;
        const std::string_view name = std::string_view(filter).substr(colon + 1);
        if (name.contains(" #") || name.contains("\t#"))
            return "the comment in '" + filter + "' is a part of the event's name (remove it)";
        if (name.find_first_of(blanks) == 0)
            return "the space in '" + filter + "' is a part of the event's name (remove it)";
        if (const std::size_t at = name.find_first_of("|;"); at != std::string_view::npos) {
            return fmt::format(
                "the {} in '{}' is a part of the event's name (separate events with commas, as in "
                "'{}a, {}b')",
                name[at], filter, filter.substr(0, colon + 1), filter.substr(0, colon + 1));
        }
        if (has_further_filter(name))
            return "'" + filter + "' is a single event (separate events with commas)";
        if (name.contains('*')) {
            return "the * in '" + filter +
                   "' is not a wildcard (list each name, or omit the name for all)";
        }
    }
    return {};
}

}  // namespace muster::format
