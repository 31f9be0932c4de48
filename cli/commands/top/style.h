// Formatting and colour helpers shared by the parts of `muster top`. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "agent/frontends/api/protocol/members.h"
#include "cli/commands/top/screen.h"
#include "swim/base/bytes.h"

namespace muster::cli {

Style style_of(const api::Keyword<api::MemberStatus>& status);
// "<0.1 ms", "0.4 ms", "38 ms"
std::string milliseconds_text(double ms);
// "42 s", "7 min", "3 h", "12 d"
std::string coarse_duration(std::int64_t ns);
// "15:04:05", UTC
std::string time_of_day(std::int64_t wall_ns);

}  // namespace muster::cli
