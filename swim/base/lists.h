// Lists and counts of things in messages.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace muster {

// Appends `item`, after a separator unless `list` is still empty.
inline void append_item(std::string& list, std::string_view item,
                        std::string_view separator = ", ") {
    list.append(list.empty() ? "" : separator).append(item);
}

// Returns `to_text(item)` for each item, with `separator` between them. Unlike fmt::join, it needs
// no header that is slow to compile.
template <class Range, class ToText = std::identity>
std::string join(const Range& items, std::string_view separator = ", ", ToText to_text = {}) {
    std::string text;
    std::string_view next;
    for (const auto& item : items)
        text.append(std::exchange(next, separator)).append(to_text(item));
    return text;
}

// Joins the first `limit` items, and counts the rest: "a, b and 3 more".
template <class Range, class ToText>
std::string join_first(const Range& items, std::size_t limit, ToText to_text) {
    if (items.size() <= limit)
        return join(items, ", ", to_text);
    return join(std::span(items).first(limit), ", ", to_text) + " and " +
           std::to_string(items.size() - limit) + " more";
}

// Returns a number with its singular or plural noun, such as "1 byte" or "2 bytes".
inline std::string pluralize(std::uint64_t number, const char* singular, const char* plural) {
    return std::to_string(number) + " " + (number == 1 ? singular : plural);
}

}  // namespace muster
