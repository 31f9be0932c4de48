// Standbys detects commands that run nowhere. A standby is a client that waits for its voter to
// lead. Leadership does not move while the leader has any holder, so a standby is *stranded* if no
// client of the leader holds its name (docs/internals/election.md, "muster run").
//
// The leader lists its held names in the Appends to voters that have a waiting client. Those voters
// list their stranded names in their responses. Both lists are only used for reporting, and never
// affect the election. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "agent/core/election/ids.h"
#include "agent/core/election/leader_status.h"
#include "swim/base/bytes.h"
#include "swim/base/time.h"

namespace muster::election {

class Standbys {
public:
    // How long the leader must lack a name. This covers a restart of the command, and the ordinary
    // transfer of a leadership that has no holders.
    static constexpr Duration stranded_after = std::chrono::seconds(4);
    // How long a standby's request, or a list from another voter, stays valid.
    static constexpr Duration expiry = std::chrono::seconds(2);
    static constexpr std::size_t max_waiting = 64;
    // This many names of the maximum length fit in one datagram.
    static constexpr std::size_t max_reported = 3;

    // Returns the value of Append::held for `names`, or nullopt if they are too many to send.
    static std::optional<std::vector<std::uint64_t>> encode_held(const std::vector<Bytes>& names);

    // ---- On a follower ----

    // Records that a local client is waiting to hold `name`. Names beyond max_waiting are ignored.
    void on_waiting(TimePoint now, BytesView name);
    // Takes the leader's Append::held.
    void on_held(TimePoint now, Term term, const std::vector<std::uint64_t>& held);
    // Returns the names that local clients wait for and that the leader of `term` does not hold.
    std::vector<Bytes> stranded(TimePoint now, Term term) const;
    // Returns the value of AppendResponse::stranded.
    std::optional<std::vector<Bytes>> report(TimePoint now, Term term) const;

    // ---- On the leader ----

    // Takes a voter's AppendResponse::stranded.
    void on_report(TimePoint now, const Bytes& voter, const std::vector<Bytes>& names);
    // Returns the standbys that voters have reported, except those whose name is in `held`.
    std::vector<StrandedStandby> reported(TimePoint now, const std::vector<Bytes>& held) const;

private:
    struct Waiter {
        TimePoint expires;
        TimePoint missing_since = never;  // every list since then has lacked the name
    };
    struct Report {
        TimePoint expires;
        std::vector<Bytes> names;
    };

    std::map<Bytes, Waiter, std::less<>> waiting_;
    Term held_term_ = 0;  // of the latest Append::held
    TimePoint held_at_ = TimePoint::min();
    std::map<Bytes, Report> reports_;  // by voter name
};

}  // namespace muster::election
