// How far a watch has come, and what the agent's answers mean for that: docs/api.md, "Watching".
// Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "agent/api/messages/watch_messages.h"
#include "agent/client/muster/client.h"
#include "swim/base/result.h"

namespace muster::client {

class Progress {
public:
    // "5f0c...:17" or "17": after that change; empty: from now on.
    static Result<Progress> after(std::string_view cursor);

    // What to ask the agent for.
    std::optional<std::uint64_t> from() const { return next_; }
    std::string cursor() const;

    // A watch has begun, as it was asked for. A gap: the agent has another journal than before, and
    // the watch is to be begun again, in that one.
    std::optional<Gap> began(const api::ReadWatch& reply);
    // The news in a record, if any.
    std::optional<News> take(const api::ReadWatched& record);

private:
    std::string journal_;                // empty: of whichever the agent has
    std::optional<std::uint64_t> next_;  // the first change that was not told; none: from now on
};

}  // namespace muster::client
