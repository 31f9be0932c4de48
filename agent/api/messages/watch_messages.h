// `watch` as clients ask for it, and what they are told: docs/api.md, "Watching". Decoding requests
// and the rule of what can be watched are for the server, the rest is for the cli. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "agent/api/messages/history_reader.h"
#include "agent/api/messages/value.h"
#include "agent/hooks/event_set.h"
#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace muster::api {

struct WatchRequest {
    std::optional<std::uint64_t> from = {};  // the first change; 0: the oldest; none: from now on
    Bytes on = {};                           // events, as a hook's `on`; empty: all
    std::uint64_t limit = 0;                 // changes, after which it ends; 0: it does not
};

// The error names the field.
Result<WatchRequest> decode_watch(const Value& body);
void encode_body(const WatchRequest& request, std::string& out);

inline constexpr std::size_t max_on_size = 4096;
// Which changes `on` is for. Queries are none: naming one is an error, while `*` and `all`, which
// include them, mean the rest.
Result<hooks::EventSet> watch_interest(std::string_view on);

// The reply: where the watch begins, and what is kept.
struct ReadWatch {
    Bytes journal;           // its id, which half of an idempotency key is
    std::uint64_t from = 1;  // as was asked, but never beyond the end
    std::uint64_t oldest = 1;
    std::uint64_t newest = 0;
};
Result<ReadWatch> read_watch(const Value& body);

// A record: a change; a gap; or how far the watch has come.
struct ReadWatched {
    std::optional<history::ChangeRecord> change;
    struct Gap {
        std::uint64_t from = 0;
        std::uint64_t to = 0;
    };
    std::optional<Gap> gap;  // these were asked for, and are not kept any more
    std::uint64_t next = 0;  // of the third kind: nothing before it is of interest any more
    bool done = false;       // the limit is reached: ask again from `next`
};
Result<ReadWatched> read_watched(const Value& body);

}  // namespace muster::api
