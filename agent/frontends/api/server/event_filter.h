// EventFilter selects the events of one stream. It parses Serf's comma-separated filters
// (docs/protocol/rpc.md section 4.6). Clients that use an extended encoding may also select the
// kinds that muster adds; see history::Streams. Pure.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "agent/features/events/event.h"

namespace muster::api {

class EventFilter {
public:
    // Limits the memory that a client can occupy with one stream.
    static constexpr std::size_t max_size = 4096;

    // Returns nullopt if a filter is unknown or `type` is longer than max_size bytes. As in Serf,
    // "" means "*" and "user:" means "user".
    static std::optional<EventFilter> parse(std::string_view type, bool extended);

    bool matches(const events::Event& event) const;
    // REQUIRES: `kind` is not UserEvent, because user events are selected by name.
    bool contains(history::Kind kind) const { return (kinds_ & history::bit_of(kind)) != 0; }
    bool contains_user_event(BytesView name) const { return user_events_.contains(name); }
    bool contains_query(BytesView name) const { return queries_.contains(name); }

private:
    struct Names {
        bool all = false;
        std::vector<Bytes> listed;

        void add(std::string_view name);  // an empty name adds all names
        bool contains(BytesView name) const;
    };
    bool add(std::string_view filter, bool extended);  // returns false for an unknown filter

    history::KindBits kinds_ = 0;
    Names user_events_;
    Names queries_;
};

}  // namespace muster::api
