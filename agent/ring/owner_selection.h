// OwnerSelector picks a key's owners from a sequence of candidates. Each member is picked at most
// once. With distinct zones, every zone gets one owner before any zone gets a second (docs/ring.md,
// "Several owners").
//
// Both algorithms share this rule and differ only in the order of the candidates.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace muster::ring {

struct Wanted {
    std::size_t owners = 1;  // capped at the number of members with a positive weight
    bool distinct_zones = false;
};

// Describes the members that can be selected.
struct Field {
    const std::vector<std::uint32_t>* zones = nullptr;  // zone number by rank
    std::size_t members = 0;                            // members with a positive weight
    std::size_t distinct_zones = 0;                     // zones among those members
};

class Choice {
public:
    Choice(const Field& field, Wanted wanted, std::vector<std::uint32_t>& chosen);

    // Considers the next candidate. Members that were already offered are ignored.
    void offer(std::uint32_t rank);
    bool complete() const { return chosen_->size() == wanted_; }

private:
    const Field* field_;
    std::vector<std::uint32_t>* chosen_;
    // Candidates whose zone was taken, in the order offered.
    std::vector<std::uint32_t> passed_over_;
    std::vector<bool> seen_;   // by rank
    std::vector<bool> taken_;  // by zone
    std::size_t wanted_;
    std::size_t zones_left_;  // zones without an owner; at 0, zones are ignored
};

}  // namespace muster::ring
