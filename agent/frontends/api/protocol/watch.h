// The `watch` command, which streams the journal's changes in order (docs/api.md).
#pragma once

#include "agent/features/hooks/event_set.h"
#include "agent/frontends/api/protocol/command.h"
#include "agent/frontends/api/protocol/history.h"

namespace muster::api {

struct WatchRequest {
    // The first change. 0 selects the oldest one, and nullopt the next new one.
    std::optional<std::uint64_t> from = {};
    Bytes on = {};            // events, as in a hook's `on`; empty selects all
    std::uint64_t limit = 0;  // the watch ends after this many changes; 0 for no limit

    Fields fields() { return {{"On", on}, {"Limit", limit}, {"From", from, Field::OmitIfEmpty}}; }
};

inline constexpr std::size_t max_on_size = 4096;

// Parses WatchRequest::on. Queries are not journaled, so naming one is an error, and `*` and `all`
// select everything else.
Result<hooks::EventSet> watched_events(std::string_view on);

struct WatchReply {
    Bytes journal = {};      // the journal's id, which is part of each idempotency key
    std::uint64_t from = 0;  // as requested, but at most newest + 1
    std::uint64_t oldest = 0;
    std::uint64_t newest = 0;
    bool paused = false;  // no records follow until the restarted agent has looked for its members

    Fields fields() {
        return {{"Journal", journal},
                {"From", from},
                {"Oldest", oldest},
                {"Newest", newest},
                {"Paused", paused, Field::OmitIfEmpty}};
    }
};

// One of the records that follow the reply. It has a change, a gap, or the watch's position.
struct WatchRecord {
    // Changes that were requested but are no longer retained, unless is_delay().
    struct Gap {
        std::uint64_t from = 0;
        std::uint64_t to = 0;

        Fields fields() { return {{"From", from}, {"To", to}}; }
        // Returns true if nothing is lost, but the changes from `from` on cannot be stored yet.
        bool is_delay() const { return to < from; }
    };
    std::optional<history::ChangeRecord> change = {};
    std::optional<Gap> gap = {};
    std::uint64_t next = 0;         // every matching change before this one has been sent
    std::optional<bool> done = {};  // with `next`; true if the limit has been reached

    Fields fields() {
        return {{"Change", change, Field::OmitIfEmpty},
                {"Gap", gap, Field::OmitIfEmpty},
                {"Next", next, Field::OmitIfEmpty},
                {"Done", done, Field::OmitIfEmpty}};
    }
    Result<void> validate() const {
        return change || gap || next != 0
                   ? Result<void>()
                   : Error{"expected one of the fields Change, Gap and Next"};
    }
    bool is_done() const { return done.value_or(false); }
};

namespace commands {
inline constexpr Command<WatchRequest, WatchReply> watch{"watch", Read, PerConnection};
}  // namespace commands

}  // namespace muster::api
