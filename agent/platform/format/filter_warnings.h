// Describes filters that are valid but will probably never match. Each function returns an empty
// string for a filter that looks right. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace muster::format {

// For a shell pattern such as "web-*" where a regex must match the whole value. `start` skips a
// prefix that is not part of the regex, such as "role=".
std::string wildcard_warning(std::string_view regex, std::size_t start = 0);

// The same for a member's name, where it also covers a list such as "web-1,web-2".
std::string member_regex_warning(std::string_view regex);

// For the first filter in a list whose event name has a wildcard, a comment, a separator, a leading
// space or another filter in it, as in "user:deploy-*". Names are compared literally.
std::string event_list_warning(std::string_view list);

}  // namespace muster::format
