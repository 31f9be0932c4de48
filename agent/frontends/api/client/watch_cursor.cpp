#include "agent/frontends/api/client/watch_cursor.h"

#include <algorithm>
#include <utility>

#include "swim/base/integers.h"

namespace muster::api {

Result<WatchCursor> WatchCursor::after(std::string_view cursor) {
    WatchCursor position;
    if (cursor.empty())
        return position;
    const std::size_t colon = cursor.rfind(':');
    const std::string_view digits = cursor.substr(colon == std::string_view::npos ? 0 : colon + 1);
    const auto seq = parse_integer<std::uint64_t>(digits);
    if (!seq) {
        return Error{"invalid cursor '" + std::string(cursor) +
                     "': use a value of cursor(), a change number or an empty string"};
    }
    if (colon != std::string_view::npos)
        position.journal = cursor.substr(0, colon);
    // Requesting 0 instead of 1 starts at the oldest retained change without reporting a gap.
    position.next = *seq == 0 && colon == std::string_view::npos ? 0 : *seq + 1;
    return position;
}

std::string WatchCursor::cursor() const {
    if (!next)
        return {};
    return (journal.empty() ? "" : journal + ":") + std::to_string(*next - 1);
}

std::optional<std::uint64_t> WatchCursor::on_started(const WatchReply& reply) {
    const std::string previous = std::exchange(journal, reply.journal);
    if (!previous.empty() && previous != journal)
        return std::exchange(next, reply.oldest).value_or(1);
    // reply.from may be lower than requested if the data directory was restored from an older copy.
    // New changes then reuse sequence numbers that were already delivered.
    next = reply.from;
    return std::nullopt;
}

bool WatchCursor::on_record(const WatchRecord& record) {
    // The current leader, with which a new watch begins, has the number of the preceding change.
    if (record.change && record.change->event == "unfenced-leader" &&
        record.change->seq + 1 == next) {
        return true;
    }
    if (record.gap || (record.change && record.change->seq >= next.value_or(0))) {
        next = (record.gap ? record.gap->to : record.change->seq) + 1;
        return true;
    }
    next = std::max(next.value_or(0), record.next);
    return false;
}

}  // namespace muster::api
