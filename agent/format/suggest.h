// What somebody probably wanted to write on a command line or in a file. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace muster::api {

// How many letters must be changed, added, dropped or swapped with their neighbour to make one word
// of the other (Damerau and Levenshtein, each pair swapped at most once).
std::size_t distance(std::string_view a, std::string_view b);

// The nearest of `words`; empty if none is near enough to be meant.
std::string nearest(std::string_view word, const std::vector<std::string>& words);

// The error where `option` stands without a value and would take the flag after it for one, as in
// `--join --voter`; empty: it does not. `values` are those that it was found to have.
std::string missing_value(const std::vector<std::string>& arguments, const std::string& option,
                          const std::vector<std::string>& values);

// The error if `text` is no whole number from 0 on; else empty.
std::string not_whole(const std::string& text);

}  // namespace muster::api
