#include "swim/suspicion.h"

#include <algorithm>

#include "swim/formulas.h"

namespace muster::swim {

Suspicion::Suspicion(TimePoint start, Limits limits, BytesView reporter)
    : start_(start), limits_(limits), reporters_{Bytes(reporter)}, expires_(expiry()) {}

bool Suspicion::would_confirm(BytesView from) const {
    return reporters_.size() <= limits_.confirmations && !std::ranges::contains(reporters_, from);
}

bool Suspicion::confirm(BytesView from) {
    if (!would_confirm(from))
        return false;
    reporters_.emplace_back(from);
    expires_ = std::min(expires_, expiry());
    return true;
}

void Suspicion::limit_confirmations(unsigned count, TimePoint earliest) {
    limits_.confirmations = std::min(limits_.confirmations, count);
    expires_ = std::min(expires_, std::max(expiry(), earliest));
}

TimePoint Suspicion::expiry() const {
    const Duration lifetime =
        limits_.confirmations == 0
            ? limits_.min
            : suspicion_lifetime(static_cast<unsigned>(reporters_.size() - 1),
                                 limits_.confirmations, limits_.min, limits_.max);
    return start_ + lifetime;
}

bool Suspicion::add_verdict(BytesView from, TimePoint deadline) {
    if (verdict_from_)
        return false;
    verdict_from_ = from;
    expires_ = std::min(expires_, start_ + (deadline - start_) / factor_);
    return true;
}

void Suspicion::postpone(TimePoint earliest) {
    if (!postponed_) {
        postponed_ = true;
        not_before_ = earliest;
    }
}

}  // namespace muster::swim
