#include "agent/frontends/api/protocol/history_range.h"

#include <fmt/format.h>

#include "agent/platform/format/timestamp.h"

namespace muster::api {

Result<void> check_range(std::optional<std::int64_t> since_ns,
                         std::optional<std::int64_t> until_ns) {
    if (!since_ns || !until_ns || *since_ns < *until_ns)
        return {};
    return Error{
        fmt::format("the range from {} to {} is empty (a duration counts back from now, and a date "
                    "means its start)",
                    format::to_rfc3339(*since_ns), format::to_rfc3339(*until_ns))};
}

void clip_page(HistoryReply& page, std::int64_t until_ns) {
    const auto is_later = [until_ns](const history::ChangeRecord& change) {
        return change.wall_ns > until_ns;
    };
    while (!page.changes.empty() && is_later(page.changes.back())) {
        page.next = page.changes.back().seq;
        page.more = false;
        page.changes.pop_back();
    }
    // Times are out of order where the clock was set back.
    std::erase_if(page.changes, is_later);
}

}  // namespace muster::api
