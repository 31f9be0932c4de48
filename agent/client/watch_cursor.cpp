#include "agent/client/watch_cursor.h"

#include <algorithm>
#include <charconv>
#include <utility>

namespace muster::client {

namespace {

Change change_of(const history::ChangeRecord& read) {
    Change change;
    change.seq = read.seq;
    change.time = std::chrono::system_clock::time_point(
        std::chrono::duration_cast<std::chrono::system_clock::duration>(
            std::chrono::nanoseconds(read.wall_ns)));
    change.event = read.event;
    change.subject = read.subject;
    change.from = read.from;
    change.to = read.to;
    change.tags.insert(read.tags.begin(), read.tags.end());
    change.cause = read.cause;
    change.by = read.by;
    change.number = read.number;
    change.payload = read.payload;
    return change;
}

}  // namespace

Result<WatchCursor> WatchCursor::after(std::string_view cursor) {
    WatchCursor position;
    if (cursor.empty())
        return position;
    const std::size_t colon = cursor.rfind(':');
    const std::string_view digits = cursor.substr(colon == std::string_view::npos ? 0 : colon + 1);
    std::uint64_t seq = 0;
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), seq);
    if (error != std::errc() || end != digits.data() + digits.size()) {
        return muster::Error{"invalid cursor '" + std::string(cursor) +
                             "': use a value of cursor(), a change number or an empty string"};
    }
    if (colon != std::string_view::npos)
        position.journal_ = cursor.substr(0, colon);
    // Requesting 0 instead of 1 starts at the oldest retained change without reporting a gap.
    position.next_ = seq == 0 && colon == std::string_view::npos ? 0 : seq + 1;
    return position;
}

std::string WatchCursor::cursor() const {
    if (!next_)
        return {};
    return (journal_.empty() ? "" : journal_ + ":") + std::to_string(*next_ - 1);
}

std::optional<Gap> WatchCursor::on_started(const api::WatchReply& reply) {
    if (!journal_.empty() && journal_ != reply.journal) {
        const Gap gap{next_.value_or(1), std::nullopt};
        journal_ = reply.journal;
        next_ = reply.oldest;
        return gap;
    }
    // reply.from may be lower than requested if the data directory was restored from an older copy.
    // New changes then reuse sequence numbers that were already delivered.
    journal_ = reply.journal;
    next_ = reply.from;
    return std::nullopt;
}

std::optional<News> WatchCursor::on_record(const api::WatchRecord& record) {
    if (record.gap) {
        next_ = record.gap->to + 1;
        return Gap{record.gap->from, record.gap->to};
    }
    if (!record.change) {
        next_ = std::max(next_.value_or(0), record.next);
        return std::nullopt;
    }
    if (record.change->seq < next_.value_or(0))
        return std::nullopt;
    next_ = record.change->seq + 1;
    return change_of(*record.change);
}

}  // namespace muster::client
