// Reads text as editors and shells save it, above all on Windows. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace muster::format {

// Removes a byte order mark, and converts UTF-16 that starts with one to UTF-8. Returns any other
// input unchanged, including invalid UTF-16.
std::string decode_saved_text(std::string_view bytes);

// Splits `text` at LF, and removes the CRs at the end of each line. Empty lines are kept.
std::vector<std::string> split_lines(std::string_view text);

}  // namespace muster::format
