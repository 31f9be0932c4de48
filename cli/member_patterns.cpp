#include "cli/member_patterns.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "agent/platform/format/input.h"
#include "agent/platform/format/regex.h"
#include "swim/base/ascii.h"
#include "swim/base/lists.h"
#include "swim/base/shell_words.h"

namespace muster::cli {

namespace {

constexpr std::array<std::string_view, 5> listed_statuses{"alive", "suspect", "leaving", "left",
                                                          "failed"};

bool is_plain_word(std::string_view word) {
    return ascii::has_only(word, ascii::is_lower);
}

std::string unknown_status_error(const std::string& text) {
    return fmt::format(
        "expected alive, suspect, leaving, left or failed, got '{}'{}", text,
        text == "drained" ? ": a drained member is alive, and --exclude-drained omits it" : "");
}

// Returns a hint if `regex` looks like a shell pattern or a list.
std::string regex_hint(const std::string& regex) {
    const std::string prefix = "no member matches the regex '" + regex + "' (";
    if (regex.find_first_of(".[({\\") != std::string::npos)
        return {};
    if (regex.contains('*'))
        return prefix + "write .* for any text)";
    if (regex.contains(',') && !regex.contains('='))
        return prefix + "separate alternatives with |)";
    if (format::trim(regex) != regex)
        return prefix + "it begins or ends with white space)";
    return {};
}

}  // namespace

bool is_member_status(std::string_view word) {
    return word == "none" || std::ranges::contains(listed_statuses, word);
}

std::string parse_status_filter(const std::string& text, std::string& regex) {
    regex = format::trim(text);
    if (text.empty())
        return {};
    std::string list = format::keyword(text);
    std::ranges::replace(list, '|', ',');
    const std::vector<std::string> words = format::split_list(list);
    if (std::ranges::all_of(words, is_plain_word))
        regex = join(words, "|");
    // Inside a group or a class, a word between two separators may be only a part of a status.
    const bool is_flat = text.find_first_of("([") == std::string::npos;
    for (const std::string& word : words)
        if (is_plain_word(word) && !is_member_status(word) && is_flat)
            return unknown_status_error(word);
    // The agent reports an invalid regex. Serf's anchoring matches whatever musterd's does.
    const auto compiled = format::Regex::compile(regex, format::Regex::Matching::Anchored);
    if (compiled && std::ranges::none_of(listed_statuses, [&](std::string_view status) {
            return compiled->matches(status);
        })) {
        return unknown_status_error(text);
    }
    return {};
}

std::string repeated_key_warning(const std::string& text, const format::TextMap& tags) {
    const auto pair = format::split_pair(text);
    const auto first = pair ? tags.find(pair->first) : tags.end();
    if (first == tags.end() || first->second == pair->second)
        return {};
    const std::string both = first->first + "=" + first->second + "|" + pair->second;
    // Single quotes keep a regex readable.
    const bool is_simple = !both.contains('\'') && format::printable(both) == both;
    return fmt::format(
        "'{}' is ignored, because its key is repeated (to select both, write --tag {})", text,
        is_simple ? "'" + both + "'" : shell_word(both));
}

std::string no_match_hint(const api::FilterRequest& filter) {
    std::string hint = regex_hint(filter.name);
    for (const auto& [key, regex] : filter.tags)
        hint = hint.empty() ? regex_hint(regex) : hint;
    return hint;
}

}  // namespace muster::cli
