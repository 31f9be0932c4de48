#include "agent/platform/format/typography.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>

namespace muster::format {

namespace {

constexpr std::array<std::string_view, 6> curly_quotes{"\u2018", "\u2019", "\u201a",
                                                       "\u201c", "\u201d", "\u201e"};
constexpr std::array<std::string_view, 7> all_dashes{"-",      "\u2010", "\u2011", "\u2012",
                                                     "\u2013", "\u2014", "\u2212"};

// Returns the size of the character that starts `text` if it is one of `characters`, or else 0.
std::size_t leading_size(std::string_view text, std::span<const std::string_view> characters) {
    for (const std::string_view character : characters)
        if (text.starts_with(character))
            return character.size();
    return 0;
}

}  // namespace

bool has_curly_quote(std::string_view text) {
    return std::ranges::any_of(curly_quotes,
                               [&](std::string_view quote) { return text.contains(quote); });
}

std::string dash_advice(std::string_view word) {
    const std::string_view option = word.substr(0, word.find('='));
    std::string_view name = option;
    while (const std::size_t size = leading_size(name, all_dashes))
        name.remove_prefix(size);
    const auto is_plain = [](std::string_view text) {
        return text.find_first_not_of("abcdefghijklmnopqrstuvwxyz-") == std::string_view::npos;
    };
    if (is_plain(option) || !is_plain(name))
        return {};
    const char* const hyphens = name.empty() ? "- or --" : name.size() == 1 ? "-" : "--";
    return fmt::format("'{}' has a typographic dash (type {}{} with the hyphen key)", option,
                       hyphens, name);
}

std::string quote_advice(std::string_view word) {
    // A word with a space was quoted properly, so its curly quotes are a part of the text.
    if (word.contains(' '))
        return {};
    while (leading_size(word, curly_quotes) == 0) {
        const std::size_t equals = word.find('=');
        if (equals == std::string_view::npos)
            return {};
        word.remove_prefix(equals + 1);
    }
    return "curly quotes become a part of the value (type straight quotes: \"...\")";
}

std::vector<std::string> typography_advice(const std::vector<std::string>& arguments) {
    std::vector<std::string> all;
    for (const std::string& argument : arguments) {
        if (argument == "--")
            break;
        for (const std::string& advice : {dash_advice(argument), quote_advice(argument)})
            if (!advice.empty() && !std::ranges::contains(all, advice))
                all.push_back(advice);
    }
    return all;
}

}  // namespace muster::format
