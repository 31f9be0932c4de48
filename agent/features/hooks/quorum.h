// Quorum says whether an agent reaches a majority of the voters, for `only = "quorum"` and
// MUSTER_QUORUM. The election's own count can be many seconds old, so it needs the support of
// either a recent heartbeat or the member list. Pure.
#pragma once

#include <cstdint>
#include <optional>

namespace muster::hooks {

struct Quorum {
    // Detecting a failure takes longer, so a leader that is this fresh was heard after any cut that
    // has caused one.
    static constexpr std::uint32_t max_leader_age_ms = 2000;

    std::uint64_t needed = 0;
    std::uint64_t reachable = 0;  // according to the election
    std::uint64_t suspected = 0;  // those of `reachable` that are listed as suspect or failed
    std::optional<std::uint64_t> leader_age_ms = {};  // nullopt if no leader is known

    bool has_fresh_leader() const { return leader_age_ms && *leader_age_ms <= max_leader_age_ms; }
    bool is_claimed() const { return needed > 0 && reachable >= needed; }
    bool is_reached() const {
        return is_claimed() && (has_fresh_leader() || reachable >= needed + suspected);
    }
};

}  // namespace muster::hooks
