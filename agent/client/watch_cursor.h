// Tracks a watch's position in the agent's journal and advances it from the agent's responses
// (docs/api.md, "Watching"). Performs no I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "agent/api/protocol/watch.h"
#include "agent/client/muster/client.h"
#include "swim/base/result.h"

namespace muster::client {

class WatchCursor {
public:
    // Parses a cursor. "5f0c...:17" and "17" resume after change 17. An empty string starts now.
    static Result<WatchCursor> after(std::string_view cursor);

    // Returns the first sequence number to request, or nullopt to start now.
    std::optional<std::uint64_t> from() const { return next_; }
    std::string cursor() const;

    // Handles the reply to a watch request. Returns a gap if the agent's journal has been replaced.
    // The caller must then restart the watch in the new journal.
    std::optional<Gap> on_started(const api::WatchReply& reply);
    // Advances past a record and returns its change or gap. Returns nullopt for a duplicate or a
    // record that contains neither.
    std::optional<News> on_record(const api::WatchRecord& record);

private:
    std::string journal_;                // the journal's ID; empty accepts any journal
    std::optional<std::uint64_t> next_;  // the first undelivered change; nullopt starts now
};

}  // namespace muster::client
