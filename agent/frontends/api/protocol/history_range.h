// Ends a listing of the history at a time. The clients do this themselves, so it works with an
// agent of any version. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "agent/frontends/api/protocol/history.h"

namespace muster::api {

// Returns an error if no change can be in the range.
Result<void> check_range(std::optional<std::int64_t> since_ns,
                         std::optional<std::int64_t> until_ns);

// Removes the changes after `until_ns`. If the page ends with such changes, it becomes the last
// page, and `next` is the first of them.
void clip_page(HistoryReply& page, std::int64_t until_ns);

}  // namespace muster::api
