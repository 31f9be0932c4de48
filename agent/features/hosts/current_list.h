// CurrentList holds an agent's host list, and runs the countdown of a key change:
//
//     first 5 s     sends with the previous key, accepts both
//     next 2 s      sends with the new key, accepts both
//     afterwards    uses only the new key
//
// The countdown belongs to the gossip key, so an invitation does not affect it. Pure.
#pragma once

#include <chrono>
#include <optional>

#include "agent/features/hosts/host_list.h"
#include "swim/base/time.h"

namespace muster::hosts {

inline constexpr Duration countdown_length = std::chrono::seconds(7);
inline constexpr Duration countdown_last_phase = std::chrono::seconds(2);

class CurrentList {
public:
    // Without a stored list, the first one must have at least `min_key_changes`.
    CurrentList(std::optional<List> stored, std::uint64_t min_key_changes)
        : list_(std::move(stored)), min_key_changes_(min_key_changes) {}

    const std::optional<List>& list() const { return list_; }
    bool would_adopt(const List& next) const {
        return list_ ? supersedes(next, *list_) : next.contents.key_changes >= min_key_changes_;
    }
    // Replaces the list. A new key is used at once, unless follow() is called. Returns true if the
    // key has changed. REQUIRES: would_adopt(next)
    bool adopt(List next);
    // Reports that a host with the current key had `remaining` left at `time` or later. No host's
    // countdown thus outlasts the command's, and a prompt response corrects a delayed one.
    void follow(TimePoint time, Duration remaining);

    Duration remaining(TimePoint now) const { return ends_ > now ? ends_ - now : Duration(); }
    // Returns the keys to use, the one for sending first. REQUIRES: list()
    swim::Keyring keys(TimePoint now) const;
    // Returns when keys() changes next, or `never`.
    TimePoint next_change(TimePoint now) const;
    // Returns true if the name is evicted, and its host cannot send with an accepted key.
    bool excludes(TimePoint now, BytesView name) const;

private:
    bool accepts_previous(TimePoint now) const;

    std::optional<List> list_;
    std::uint64_t min_key_changes_;
    TimePoint ends_ = TimePoint::min();
    // A host that this agent had already evicted knows the previous key.
    bool distrusts_previous_ = false;
};

}  // namespace muster::hosts
