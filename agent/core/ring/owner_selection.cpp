#include "agent/core/ring/owner_selection.h"

#include <algorithm>

namespace muster::ring {

OwnerSelector::OwnerSelector(const CandidatePool& pool, OwnerRequest request,
                             std::vector<std::uint32_t>& chosen)
    : pool_(&pool),
      chosen_(&chosen),
      seen_(pool.zones->size()),
      zone_taken_(pool.zones->size()),
      target_count_(std::min(request.owners, pool.members)),
      zones_left_(request.distinct_zones ? pool.distinct_zones : 0) {
    chosen.clear();
}

void OwnerSelector::offer(std::uint32_t rank) {
    if (complete() || seen_[rank])
        return;
    seen_[rank] = true;
    if (zones_left_ == 0) {
        chosen_->push_back(rank);
        return;
    }
    const std::uint32_t zone = (*pool_->zones)[rank];
    if (zone_taken_[zone]) {
        skipped_.push_back(rank);
        return;
    }
    zone_taken_[zone] = true;
    chosen_->push_back(rank);
    if (--zones_left_ == 0) {
        for (const std::uint32_t next : skipped_)
            if (!complete())
                chosen_->push_back(next);
    }
}

}  // namespace muster::ring
