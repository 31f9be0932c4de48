#include "agent/features/diagnostics/partition_detector.h"

namespace muster::diagnostics {

std::optional<events::Reachability> PartitionDetector::check(
    TimePoint now, const events::Reachability& reachability) {
    if (now < enabled_at_ || reachability.fewer_than_half() == since_.has_value())
        return std::nullopt;
    since_ = reachability.fewer_than_half() ? std::optional(now) : std::nullopt;
    return reachability;
}

}  // namespace muster::diagnostics
