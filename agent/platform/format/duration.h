// Parses and formats the durations used in options, configuration files and requests, such as
// `500ms`, `3s`, `2m`, `1h`, `1h30m` and `1.5s`.
#pragma once

#include <string>
#include <string_view>

#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::format {

// Parses one or more NUMBER UNIT pairs, with or without spaces. UNIT is ns, us, ms, s, m, h, d or
// w, or a name such as "min" or "seconds", in any letter case. "M" is refused, because it may mean
// months. NUMBER is non-negative and may have a decimal fraction. "0" needs no unit. An error
// quotes the text and shows the expected form.
Result<Duration> parse_duration(std::string_view text);

// Formats a duration without fractions, such as "1h30m", "1s500ms", "720h" or "0s".
// parse_duration() reads the result back exactly.
// REQUIRES: `duration` is not negative.
std::string duration_to_string(Duration duration);

}  // namespace muster::format
