#include "agent/features/history/retention.h"

#include <algorithm>

namespace muster::history {

namespace {

constexpr std::uint64_t max_pruned_at_once = 20000;
// An oversized journal loses a quarter of its changes, so that it does not hit the limit again at
// once.
constexpr std::uint64_t prune_divisor = 4;

}  // namespace

bool is_checkpoint_due(std::uint64_t changes_since, std::uint64_t members) {
    return changes_since >= std::max(checkpoint_every, members);
}

std::optional<std::uint64_t> last_to_prune(const Extent& extent, std::uint64_t expired,
                                           const Retention& retention) {
    if (extent.oldest > extent.newest)
        return std::nullopt;
    const std::uint64_t count = extent.newest - extent.oldest + 1;
    std::uint64_t last = expired;
    if (extent.size > retention.max_size)
        last = std::max(last, extent.oldest - 1 + count / prune_divisor);
    last = std::min({last, extent.newest, extent.oldest - 1 + max_pruned_at_once});
    if (last < extent.oldest)
        return std::nullopt;
    return last;
}

}  // namespace muster::history
