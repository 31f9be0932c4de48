// LeaderStatus is one node's view of who leads. In quorum mode it is based on votes and leases, or
// on the responses of voters. In view mode it is based on the bully rule. It is a snapshot, valid
// only at the time it was taken.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/election/config.h"
#include "agent/core/election/event.h"
#include "agent/core/election/ids.h"
#include "swim/base/bytes.h"
#include "swim/base/endpoint.h"
#include "swim/base/time.h"

namespace muster::election {

// Which voters a leader query goes to: three at random, or all that are known.
enum class QueryScope : std::uint8_t { Three, All };

// The newest query that the leader itself responded to while its lease was valid. It proves that
// `term` had a leader at some time after the query was sent.
struct LeaderConfirmation {
    std::uint64_t query_seq = 0;
    Term term = 0;
    Bytes leader = {};
};

// What a node has learned about one cluster and its leader from that cluster's voters.
struct KnownLeader {
    ClusterId cluster = no_cluster;
    Term term = 0;
    Bytes leader;                                 // empty if no voter has named one
    TimePoint leader_seen_at = TimePoint::min();  // when the leader was last known to be active
    TimePoint responded_at = TimePoint::min();    // when any voter last responded
    std::vector<Bytes> voters;
    std::vector<Bytes> answering;  // the voters that are reachable
    bool tagged = false;           // the cluster appears in the tag of a live member
};

// A client that waits on `voter` to hold `name`, which no client of the leader holds.
struct StrandedStandby {
    Bytes name;
    Bytes voter;
    bool operator==(const StrandedStandby&) const = default;
};

struct LeaderStatus {
    struct VoterStatus {
        Bytes name;
        bool reachable = false;
        VoterId id = no_voter;  // no_voter if this node does not know it
    };
    Mode mode = Mode::View;
    bool fenced = false;
    std::optional<Bytes> leader;
    std::optional<Endpoint> address;  // of the leader, according to gossip
    bool self = false;
    std::optional<Term> term;  // the fencing token
    std::uint32_t lease_ms = 0;
    std::uint32_t age_ms = 0;
    std::uint8_t needed = 0;
    std::uint8_t reachable = 0;
    std::vector<VoterStatus> voters;
    ClusterId cluster = no_cluster;
    std::uint64_t version = 0;        // of the voter set: the record's index; 0 if unknown
    std::uint8_t target = 0;          // desired number of voters; 0 if unknown
    std::string reason;               // why there is no leader
    bool awaiting_bootstrap = false;  // there is no leader because no cluster exists yet
    // An earlier voter set has no voter that responds, but keeps a new one from bootstrapping.
    // `reason` has the remedy.
    bool awaiting_earlier_set = false;
    // The missing voters, if so many are missing that no leader can be elected. A non-voter bases
    // this on gossip. With `awaiting_bootstrap`, these are the earlier voters that it waits for.
    std::vector<Bytes> missing;
    // The last leader that a non-voter has learned of, if that is still a member. It may be stale,
    // because a non-voter queries only on demand or when a new leader is announced.
    struct Last {
        Bytes name;
        std::optional<Term> term;
    };
    std::optional<Last> last_leader;
    std::vector<KnownLeader> conflict;  // other clusters that this node sees
    // This node's stranded standbys or, on the leader, those that the voters have reported.
    std::vector<StrandedStandby> stranded;

    // Returns the leader, or else the last known one. Use it for display only.
    std::optional<Last> presumed() const { return leader ? Last{*leader, term} : last_leader; }
};

}  // namespace muster::election
