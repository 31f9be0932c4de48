// EventSet is a set of event types, parsed from a hook's `on`, a Serf event filter or `muster watch
// --on`. A filter is `*`, `all`, `query`, `query:NAME`, `user:NAME`, or the name of a kind in
// agent/features/history/change.cpp. A prefix such as `member-*` selects every kind that starts
// with it. Letter case matters only in NAME.
//
// As in Serf, `*` means member-join to member-reap, user and query, and `user:` means `user`. `all`
// means every event.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/features/history/change.h"
#include "swim/base/result.h"

namespace muster::hooks {

class EventSet {
public:
    static constexpr std::size_t max_filters = 64;

    // Splits `text` at commas, trims each part and drops the empty ones.
    static std::vector<std::string> split(std::string_view text);
    // Parses comma-separated text, or a list in which each element is one filter and may contain
    // commas. For an unknown filter, the error lists the valid ones and suggests the closest.
    static Result<EventSet> parse(std::string_view text);
    static Result<EventSet> parse(const std::vector<std::string>& filters);

    bool contains(history::Kind kind, BytesView subject) const;
    // Like contains(), for a recorded change. The leave of a member that history::is_forgotten() is
    // selected only together with member-failed, which also reports hosts that may be running.
    bool selects(history::Kind kind, BytesView subject, bool is_forgotten) const;
    bool selects(const history::Change& change) const;
    // Returns true if the set contains this change, or an event that the journal derives from it.
    bool awaits(const history::Change& change) const;
    bool has_category(history::Category category) const;
    // Returns true if it has member or service events, and so waits for news of the members.
    bool follows_members() const;
    // Returns true if its hook or watch may keep a member list, or selects `gap`. Only these run
    // for a resync. Another script may ignore MUSTER_EVENT, and would fence or deploy the live
    // members.
    bool wants_resync() const;
    bool contains_query(BytesView name) const;
    bool has_queries() const;
    bool has_all_queries() const { return queries_.all; }
    // Returns a kind in the set other than UserEvent, or nullopt if there is none.
    std::optional<history::Kind> sample_kind() const;
    // These return the first listed name, `fallback` if all names match, or nullopt if none does.
    std::optional<Bytes> sample_user_event(BytesView fallback) const {
        return user_events_.sample(fallback);
    }
    std::optional<Bytes> sample_query(BytesView fallback) const {
        return queries_.sample(fallback);
    }
    bool operator==(const EventSet&) const = default;

private:
    struct Names {
        bool all = false;
        std::vector<Bytes> listed;  // sorted; empty if `all` is set

        void add(std::string_view name);  // an empty name adds all names
        bool contains(BytesView name) const;
        std::optional<Bytes> sample(BytesView fallback) const;
        bool operator==(const Names&) const = default;
    };
    bool add(std::string_view filter);  // returns false for an unknown filter

    history::KindBits kinds_ = 0;  // never includes UserEvent
    Names user_events_;
    Names queries_;
};

}  // namespace muster::hooks
