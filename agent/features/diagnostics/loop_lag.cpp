#include "agent/features/diagnostics/loop_lag.h"

#include <algorithm>

namespace muster::diagnostics {

void LoopLag::record(TimePoint now, TimePoint due) {
    const Duration late = due < now ? now - due : Duration{};
    const auto bucket = std::ranges::lower_bound(bounds, late) - bounds.begin();
    ++counts_[static_cast<std::size_t>(bucket)];
    ++turns_;
    sum_ += late;
    if (late >= worst(now)) {
        worst_ = late;
        worst_at_ = now;
    }
}

}  // namespace muster::diagnostics
