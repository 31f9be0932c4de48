// Quotes names for the commands that messages suggest. A name may contain any bytes, and copying a
// suggested command must not run code contained in the name.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "swim/base/ascii.h"
#include "swim/base/bytes.h"
#include "swim/base/hex.h"

namespace muster {

// Returns `text` as one word of a shell command. An ordinary name gets no quotes.
inline std::string shell_word(BytesView text) {
    const auto is_plain = [](char c) {
        return ascii::is_alphanumeric(c) || std::string_view("-._/:@+").contains(c);
    };
    if (!text.empty() && std::ranges::all_of(text, is_plain))
        return std::string(text);
    std::string word = "$'";
    for (const char c : text)
        if (is_plain(c))
            word += c;
        else
            word += {'\\', 'x', hex_digit(octet(c) >> 4U), hex_digit(octet(c))};
    return word + "'";
}

// Returns a positional argument followed by `options`. If the name looks like an option, it comes
// last instead, after "--".
inline std::string shell_argument(BytesView name, const std::string& options = {}) {
    if (name.starts_with('-'))
        return options + (options.empty() ? "-- " : " -- ") + shell_word(name);
    return shell_word(name) + (options.empty() ? "" : " ") + options;
}

// Returns the argument of a command that is suggested for each of `names`: the name if there is
// only one, or else the placeholder NAME.
template <class Names>
std::string shell_argument_for(const Names& names) {
    return names.size() == 1 ? shell_argument(*names.begin()) : "NAME";
}

// Returns an option with its value, such as "--member web-1".
inline std::string shell_option(std::string_view option, BytesView value) {
    return std::string(option) + (value.starts_with('-') ? "=" : " ") + shell_word(value);
}

}  // namespace muster
