// Detects the quotes and dashes that word processors and web pages put in place of the ASCII ones.
// The messages never repeat a value, because it may be a secret. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace muster::format {

bool has_curly_quote(std::string_view text);

// These return advice for one word of a command line, or an empty string if it needs none.

// For an option that starts with an en dash or a similar character.
std::string dash_advice(std::string_view word);
// For a word, or the value in NAME=VALUE, that starts with a curly quote.
std::string quote_advice(std::string_view word);

// Returns the advice for all arguments before `--`, without repeats.
std::vector<std::string> typography_advice(const std::vector<std::string>& arguments);

}  // namespace muster::format
