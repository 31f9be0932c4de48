// Ring is an immutable consistent-hash ring that maps keys to their owners. docs/protocol/ring.md
// specifies the function and has test vectors for other languages.
//
// A ring is a pure function of its member set. Rings with equal fingerprints return equal results
// on every host, regardless of the join order or how they were built.
//
// Thread safety: a built ring may be shared between threads. The agent builds rings off the thread
// that responds to probes and then swaps them in.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "agent/core/ring/member_set.h"
#include "agent/core/ring/owner_selection.h"
#include "agent/core/ring/points.h"
#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace muster::ring {

class Ring {
public:
    // Builds the ring of `set`. Fails if the set exceeds max_members or max_points, with a message
    // that gives the size and a remedy.
    static Result<std::shared_ptr<const Ring>> build(SharedMembers set);
    // Builds the same ring incrementally from `before`, which is faster when few members differ.
    static Result<std::shared_ptr<const Ring>> build(SharedMembers set, const Ring& before);

    const MemberSet& set() const { return *set_; }
    const SharedMembers& shared_set() const { return set_; }
    std::uint64_t fingerprint() const { return set_->fingerprint(); }

    // Returns the rank of the key's owner, or no_rank if no member has a positive weight.
    std::uint32_t owner(BytesView key) const;
    // Replaces `out` with the ranks of the key's owners, the primary owner first. There are fewer
    // than requested if the ring has too few members.
    void owners(BytesView key, OwnerRequest request, std::vector<std::uint32_t>& out) const;
    // Returns each rank's share of circle_size. With vnodes the shares are exact and sum to
    // circle_size. With rendezvous they are the expected values, weight / total weight, rounded
    // down.
    std::vector<std::uint64_t> shares() const;

    const Points& points() const { return points_; }  // empty with rendezvous
    std::size_t memory() const;                       // bytes, including the member set

private:
    Ring(SharedMembers set, Points points);

    SharedMembers set_;
    Points points_;
    std::vector<std::uint32_t> zones_;  // zone number by rank
    CandidatePool pool_;
};
using SharedRing = std::shared_ptr<const Ring>;

}  // namespace muster::ring
