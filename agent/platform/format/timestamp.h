// Formats timestamps.
#pragma once

#include <cstdint>
#include <string>

namespace muster::format {

// Formats nanoseconds since the Unix epoch as RFC 3339 in UTC with milliseconds, such as
// "2026-01-31T03:12:07.120Z".
std::string to_rfc3339(std::int64_t wall_ns);

}  // namespace muster::format
