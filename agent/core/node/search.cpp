#include "agent/core/node/search.h"

#include <algorithm>

#include "agent/core/cluster/reconnect/backoff.h"
#include "swim/base/hash.h"

namespace muster {

void Search::hurry(TimePoint now) {
    hurried_ = cluster::max_eager_members;
    due_ = now;
    has_targets_ = true;
}

// A node that is alone sends no probes, and nobody else searches on its behalf. In a large cluster,
// the members together send only as much as those of a small one.
Duration Search::pause(std::size_t targets, std::size_t live) const {
    constexpr std::size_t max_speedup_alone = 4;
    if (live <= 1) {
        return config_.retry_first /
               static_cast<Duration::rep>(std::clamp<std::size_t>(targets, 1, max_speedup_alone));
    }
    return cluster::retry_interval(
        {.first = config_.retry_first + config_.retry_first / 2, .max = config_.retry_max},
        /*tries=*/0, live / cluster::max_eager_members);
}

// The turn follows the targets' hashes around a circle, so it stays fair while they come and go.
std::optional<cluster::ReconnectAttempt> Search::next(TimePoint now, const Targets& targets,
                                                      std::size_t live) {
    has_targets_ = !targets.empty();
    hurried_ = std::max<std::size_t>(std::min(hurried_, targets.size()), 1) - 1;
    due_ = now + (hurried_ > 0 ? cluster::reconnect_spacing : pause(targets.size(), live));
    std::optional<cluster::ReconnectAttempt> nearest;
    const std::uint64_t start = position_ + 1;
    for (const cluster::ReconnectAttempt& target : targets) {
        const std::uint64_t hash = xxh3_64(salt_ + target.name + target.endpoint.to_string());
        if (!nearest || hash - start < position_ - start) {
            nearest = target;
            position_ = hash;
        }
    }
    return nearest;
}

}  // namespace muster
