// Checks the election's invariants (docs/internals/election.md, "Invariants") at every step,
// against true time, which no voter can read.
//
//   I1  a term has at most one leader
//   I2  each committed record descends from the previous one
//   I3  a voter's durable state never regresses
//   I4  no two leaders may act at the same time
//   I5  holders' tokens increase in true time
//   I7  no response is sent before its write completes
//   I8  a bootstrap creates one cluster
//
// The storms check I6 (a reachable leader is not disrupted) and I9 (a leader is elected in time).
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/election/world.h"

namespace muster::election::sim {

class Invariants {
public:
    // Watches the world from now on. REQUIRES: the world outlives it.
    explicit Invariants(World& world);

    // One message per violated invariant, such as "I4 at 1234.567 ms: ...".
    const std::vector<std::string>& broken() const { return broken_; }
    // Disables I4, which does not hold beyond the drift bound or with frozen clocks.
    void allow_overlap() { overlap_allowed_ = true; }

    std::uint64_t steps() const { return steps_; }
    std::uint64_t tenures() const { return tenures_; }
    std::uint64_t commits() const { return commits_; }
    // Returns the number of clusters for which any voter ever stored a record (I8).
    std::size_t clusters() const { return founded_.size(); }

private:
    struct Known {  // per voter ID
        HardState memory;
        HardState acknowledged;
        unsigned life = 0;
    };
    struct History {  // per cluster
        std::map<Term, VoterId> leaders;
        std::map<Key, Key> parents;
        std::map<Key, Record> committed;
        Term greatest_token = 0;
        HostId token_host = 0;
    };

    void look(HostId host);
    void check_leader(HostId host, const Election& election);
    void check_commit(History& history, const Record& record);
    void check_state(HostId host, const Election& election);
    void check_overlap();
    void check_message(HostId host, const Message& message);
    void check_holder(HostId host, const Runner& runner);
    void complain(const char* number, const std::string& what);

    World& world_;
    bool overlap_allowed_ = false;
    std::uint64_t steps_ = 0;
    std::uint64_t tenures_ = 0;
    std::uint64_t commits_ = 0;
    std::map<VoterId, Known> known_;
    std::map<ClusterId, History> clusters_;
    std::set<ClusterId> founded_;
    // The requested promises, by host, leader, term and seq.
    std::map<std::tuple<HostId, VoterId, Term, std::uint64_t>, std::uint32_t> asked_;
    std::vector<Key> keys_;  // each host's record key before the last step
    std::vector<std::string> broken_;
};

std::string words(Key key);

}  // namespace muster::election::sim
