// Detects likely mistakes in command lines and configuration files, and suggests corrections.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "swim/base/result.h"

namespace muster::format {

// Returns the number of substitutions, insertions, deletions and adjacent transpositions that turn
// `a` into `b` (the restricted Damerau-Levenshtein distance).
std::size_t edit_distance(std::string_view a, std::string_view b);

// Returns the element of `words` closest to `word`, or an empty string if none is close enough.
std::string closest_match(std::string_view word, const std::vector<std::string>& words);

// Returns "--name" for "--name" or "--name=value", and an empty string if `argument` is no option.
std::string option_name(const std::string& argument);

// Fails if `option` was given without a value and consumed the next argument instead, as in
// `--join --voter`. `values` holds the values that were parsed for the option.
Result<void> check_has_value(const std::vector<std::string>& arguments, const std::string& option,
                             const std::vector<std::string>& values);

// A CLI11 validator: returns an error message unless `text` is a non-negative integer.
std::string whole_number_error(const std::string& text);

}  // namespace muster::format
