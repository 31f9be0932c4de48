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
};

// Accepts these forms:
// - A change's number, such as "1234", which selects the state after that change.
// - A duration before `now_ns`, such as "10m".
// - An RFC 3339 timestamp, such as "2026-01-31T03:12:07Z" or "2026-01-31 03:12". A space may
//   replace the T, the seconds are optional, and the zone defaults to UTC.
// Returns an error that quotes `text` if it has none of these forms or is in the future.
Result<TimeSpec> parse_time_spec(std::string_view text, std::int64_t now_ns);

// Sets either `seq` or `time_ns` of a request about the past.
template <class Request>
void set_time(const TimeSpec& spec, Request& request) {
    request.seq = spec.seq;
    if (!spec.seq)
        request.time_ns = spec.wall_ns;
}

}  // namespace muster::api
