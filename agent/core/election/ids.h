// Identifiers of the election: voters, clusters, terms, and the key that orders records.
//
// A voter id is created with the election state in a data directory, and is lost with it. The same
// node name with a different id is a different voter, which is not bound by the first one's votes
// and promises.
#pragma once

#include <cstdint>

namespace muster::election {

enum class VoterId : std::uint64_t {};
inline constexpr VoterId no_voter{0};

enum class ClusterId : std::uint64_t {};
inline constexpr ClusterId no_cluster{0};

// A term is also the fencing token within one cluster. 0 means none.
using Term = std::uint64_t;

// The newest term in which a node knows that a cluster had a leader.
struct LastTerm {
    ClusterId cluster = no_cluster;
    Term term = 0;  // 0 if the node has never learned of a leader
    bool operator==(const LastTerm&) const = default;
};

// Orders records: first by the term of the leader that wrote them, then by index.
struct Key {
    Term term = 0;
    std::uint64_t index = 0;
    bool operator==(const Key&) const = default;
    friend bool operator<(const Key& a, const Key& b) {
        return a.term != b.term ? a.term < b.term : a.index < b.index;
    }
    friend bool operator>(const Key& a, const Key& b) { return b < a; }
    friend bool operator<=(const Key& a, const Key& b) { return !(b < a); }
    friend bool operator>=(const Key& a, const Key& b) { return !(a < b); }
};

}  // namespace muster::election
