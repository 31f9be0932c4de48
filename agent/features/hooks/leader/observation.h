// Describes a change in terms that are equal on every host, so that hosts can compare what a hook
// has reported. Pure.
//
// Incarnations and sequence numbers cannot serve, because two hosts may record one failure with
// different numbers. The hashes are stored and sent to other agents, so they must never change.
#pragma once

#include <cstdint>
#include <optional>

#include "agent/features/history/change.h"
#include "agent/features/hooks/filter.h"

namespace muster::hooks {

// The values that are not hashes.
namespace value {
inline constexpr std::uint64_t unknown = 0;  // equals no observation
inline constexpr std::uint64_t done = 1;     // of every user event
inline constexpr std::uint64_t failed = 2;
inline constexpr std::uint64_t left = 3;
inline constexpr std::uint64_t absent = 4;  // reaped, or excluded by the hook's `tags`
inline constexpr std::uint64_t up = 5;
inline constexpr std::uint64_t down = 6;
}  // namespace value

struct Observation {
    // What the change is about: a member, an instance, a ring, the settings or one user event.
    std::uint64_t subject = 0;
    // Calls with one topic run one at a time. It is the subject, or the name of a user event.
    std::uint64_t topic = 0;
    std::uint64_t value = 0;  // the subject's state, as far as the hook can tell states apart
    std::uint64_t ltime = 0;  // 0 unless it is a user event
    Endpoint address = {};    // of a member
    // The call makes earlier calls with this subject and address unnecessary. A join does, but an
    // update does not.
    bool replaces_earlier = false;
    // A join without a leave of the old address, whose new owner the hook may never hear of.
    bool abandons_address = false;
    bool is_doubtful = false;  // a fault of this agent's own link could have caused it
    bool is_inferred = false;  // a failure that may have been a leave while this agent was down
    bool is_local = false;     // other hosts may see another event, so only a call is logged

    bool is_user_event() const { return value == value::done; }
    bool is_reported_by(std::uint64_t logged) const {
        return logged == value ||
               (is_inferred && (logged == value::left || logged == value::absent));
    }
};

// Returns nullopt if the change describes only this agent, or cannot matter to the hook. A change
// can matter without being selected: a join separates two failures.
std::optional<Observation> observe(const history::Change& change, const Filter& filter);

// Returns the subject of a user event. Gossip identifies events by the same fields.
std::uint64_t user_event_id(const history::Change& change);

}  // namespace muster::hooks
