// Detects likely mistakes in command lines and configuration files, and suggests corrections.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace muster::format {

// Returns the number of substitutions, insertions, deletions and adjacent transpositions that turn
// `a` into `b` (the restricted Damerau-Levenshtein distance).
std::size_t edit_distance(std::string_view a, std::string_view b);

// Returns the element of `words` closest to `word`, or an empty string if none is close enough.
std::string closest_match(std::string_view word, const std::vector<std::string>& words);

// Returns an error message if `option` was given without a value and consumed the next argument
// instead, as in `--join --voter`. Otherwise returns an empty string. `values` holds the values
// that were parsed for the option.
std::string missing_value_error(const std::vector<std::string>& arguments,
                                const std::string& option, const std::vector<std::string>& values);

// Returns an empty string if `text` is a non-negative integer, or an error message otherwise.
std::string whole_number_error(const std::string& text);

}  // namespace muster::format
