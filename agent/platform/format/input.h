// Reads values as people type them. The configuration file, flags, environment variables, CLI
// arguments and HTTP parameters all use these functions, so they accept the same forms. Only ASCII
// counts as white space or as a letter, whatever the locale.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace muster::format {

// Removes spaces, tabs and line endings from both ends.
std::string_view trim(std::string_view text);

// Trims `text` and converts it to lower case, for comparison with a fixed set of words.
std::string keyword(std::string_view text);

// Splits `text` at commas and line breaks, trims the elements and drops the empty ones.
std::vector<std::string> split_list(std::string_view text);

// Splits KEY=VALUE at the first '='. Returns nullopt if there is none, or if the key is empty. The
// key is trimmed. The value loses a line ending, but keeps its spaces unless the pair is written as
// "KEY = VALUE".
std::optional<std::pair<std::string, std::string>> split_pair(std::string_view text);

// Accepts true, t, yes, y, on and 1, or false, f, no, n, off and 0, in any letter case.
std::optional<bool> parse_bool(std::string_view text);

// Accepts a decimal number. Returns nullopt if it is negative or does not fit.
std::optional<std::uint64_t> parse_uint(std::string_view text);

// Accepts a number of bytes with an optional unit, such as "4096", "64MB" or "1.5 GiB". K, KB and
// KiB all mean 1024 bytes, and likewise for M, G and T. A fraction of a byte is dropped.
std::optional<std::uint64_t> parse_size(std::string_view text);

// These describe a form that is valid but probably does not mean what was intended. They return an
// empty string for any other text.

// For "role=web,zone=a" where a single KEY=VALUE pair is expected.
std::string pair_list_warning(std::string_view text);
// For "010" where numbers have the syntax of C.
std::string octal_warning(std::string_view text);

}  // namespace muster::format
