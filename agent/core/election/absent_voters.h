// AbsentVoters keeps a new candidate from bootstrapping a second voter set while the voters of the
// first are down (docs/internals/election.md, F31). Gossip never tells a new host of members that
// have failed or left, so the candidate asks the members which voters they list.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "agent/core/election/gossip_hints.h"
#include "agent/core/election/hard_state.h"
#include "agent/core/election/messages.h"

namespace muster::election {

// Returns true for a member of the cluster that this node was reset out of, if it is down. The
// operator has abandoned that cluster, so it is not one to join or to wait for.
bool is_abandoned(const HardState& state, const MemberHint& member);

// Returns the voters and spares in this node's member list, as many as fit in a response.
std::vector<ListedVoter> listed_voters(const HardState& state, const GossipHints& hints);

// Returns which voters and spares in a new candidate's own member list keep it from bootstrapping,
// and how to go on without them. Returns an empty string if there are none.
std::string describe_earlier_set(const HardState& state, const GossipHints& hints);

// Returns true if every voter in this node's record is back with a new id and without a cluster.
bool are_all_voters_wiped(const HardState& state, const GossipHints& hints);

// A member's tag does not tell a voter from a spare, so "voter" means either one here.
class AbsentVoters {
public:
    // Records the voters that a member lists. A voter is forgotten when the last member that listed
    // it no longer does, or is itself no longer a member. That member's silence changes nothing,
    // because it may be a partition.
    void on_response(const HardState& state, const GossipHints& hints, BytesView from_name,
                     const std::vector<ListedVoter>& voters);

    // Returns the listed voters that this node does not see alive, sorted by name.
    std::vector<Bytes> names(const GossipHints& hints) const;
    // Returns those names, and how to go on without them. REQUIRES: names() is not empty.
    std::string describe(const GossipHints& hints) const;

    // Returns the names of each voter and of its lister, as msgpack strings.
    Bytes save() const;
    // Ignores whatever follows a damaged entry.
    void restore(BytesView saved);

private:
    std::map<Bytes, Bytes> listed_by_;  // for each voter, the last member that listed it
};

}  // namespace muster::election
