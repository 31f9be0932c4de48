// Tracks a watch's position in the agent's journal and advances it from the agent's responses
// (docs/internals/api.md, "Watching"). Performs no I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "agent/frontends/api/protocol/watch.h"
#include "swim/base/result.h"

namespace muster::api {

// The changes to request at a time. A page must fit in the socket's buffer while the caller handles
// it, because the agent disconnects a client that leaves its output unread.
inline constexpr std::uint64_t watch_page_size = 32;

struct WatchCursor {
    std::string journal;                // the journal's ID; empty accepts any journal
    std::optional<std::uint64_t> next;  // the first undelivered change; nullopt starts now

    // Parses a cursor. "5f0c...:17" and "17" resume after change 17. An empty string starts now.
    static Result<WatchCursor> after(std::string_view cursor);
    std::string cursor() const;

    // Handles the reply to a watch request. If the agent's journal has been replaced, returns the
    // first change that is lost. The caller must then restart the watch in the new journal.
    std::optional<std::uint64_t> on_started(const WatchReply& reply);
    // Advances past a record. Returns true if it has a gap, or a change that is not a duplicate.
    bool on_record(const WatchRecord& record);
};

}  // namespace muster::api
