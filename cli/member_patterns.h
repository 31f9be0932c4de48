// Checks the values that select members on the command line. Pure.
#pragma once

#include <string>
#include <string_view>

#include "agent/frontends/api/protocol/members.h"

namespace muster::cli {

// Returns true for a status that a member can be shown with. "none" stands for an unknown member.
bool is_member_status(std::string_view word);

// Converts a regex, or a list of statuses in any letter case, to a regex. Returns an error message
// if it names an unknown status or cannot match any, or else an empty string.
std::string parse_status_filter(const std::string& text, std::string& regex);

// Returns a warning if the value `text` of --tag is ignored because `tags` has another regex for
// its key, or else an empty string.
std::string repeated_key_warning(const std::string& text, const format::TextMap& tags);

// Returns a likely reason why `filter` matched no member, or an empty string.
std::string no_match_hint(const api::FilterRequest& filter);

}  // namespace muster::cli
