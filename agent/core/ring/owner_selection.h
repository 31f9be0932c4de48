// OwnerSelector picks a key's owners from a sequence of candidates. Each member is picked at most
// once. With distinct zones, every zone gets one owner before any zone gets a second
// (docs/protocol/ring.md, "Several owners").
//
// Both algorithms share this rule and differ only in the order of the candidates.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace muster::ring {

struct OwnerRequest {
    std::size_t owners = 1;  // capped at the number of members with a positive weight
    bool distinct_zones = false;
};

// Describes the members that can be selected.
struct CandidatePool {
    const std::vector<std::uint32_t>* zones = nullptr;  // zone number by rank
    std::size_t members = 0;                            // members with a positive weight
    std::size_t distinct_zones = 0;                     // zones among those members
};

class OwnerSelector {
public:
    OwnerSelector(const CandidatePool& pool, OwnerRequest request,
                  std::vector<std::uint32_t>& chosen);

    // Considers the next candidate. Members that were already offered are ignored.
    void offer(std::uint32_t rank);
    bool complete() const { return chosen_->size() == target_count_; }

private:
    const CandidatePool* pool_;
    std::vector<std::uint32_t>* chosen_;
    // Candidates whose zone was taken, in the order offered.
    std::vector<std::uint32_t> skipped_;
    std::vector<bool> seen_;        // by rank
    std::vector<bool> zone_taken_;  // by zone
    std::size_t target_count_;
    std::size_t zones_left_;  // zones without an owner; at 0, zones are ignored
};

}  // namespace muster::ring
