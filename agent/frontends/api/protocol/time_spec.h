// Parses a point in the past, as the operator writes it. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "swim/base/result.h"

namespace muster::api {

struct TimeSpec {
    std::optional<std::uint64_t> seq;  // a change's number, or nullopt if this is a time
    std::int64_t wall_ns = 0;          // Unix time
    bool assumes_utc = false;          // the text is a date or time without a zone
};

// Accepts these forms:
// - A change's number, such as "1234", which selects the state after that change.
// - A duration before `now_ns`, such as "10m" or "10 minutes ago", or "now".
// - A date, such as "2026-01-31", "today" or "yesterday", which means its start in UTC.
// - A time of the current day, such as "03:12" or "3:12:07+01:00".
// - An RFC 3339 timestamp, such as "2026-01-31T03:12:07Z" or "2026-01-31 03:12". A space may
//   replace the T, the seconds are optional, and the zone defaults to UTC.
// Returns an error that quotes `text` if it has none of these forms or is in the future.
Result<TimeSpec> parse_time_spec(std::string_view text, std::int64_t now_ns);

// Parses the start or the end of a range, in the same forms except for a change's number. Only the
// end may be in the future.
enum class RangeEnd : std::uint8_t { Since, Until };
Result<TimeSpec> parse_range_end(std::string_view text, std::int64_t now_ns, RangeEnd end);

// Sets either `seq` or `time_ns` of a request about the past.
template <class Request>
void set_time(const TimeSpec& spec, Request& request) {
    request.seq = spec.seq;
    if (!spec.seq)
        request.time_ns = spec.wall_ns;
}

}  // namespace muster::api
