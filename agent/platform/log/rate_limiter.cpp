#include "agent/platform/log/rate_limiter.h"

#include <utility>

namespace muster {

std::optional<std::uint64_t> RateLimiter::admit(TimePoint now, std::string_view kind) {
    auto found = buckets_.find(kind);
    if (found == buckets_.end()) {
        if (buckets_.size() >= max_kinds) {
            std::erase_if(buckets_, [now](const auto& each) {
                return now - each.second.window_start >= window;
            });
        }
        if (buckets_.size() >= max_kinds)
            kind = {};
        found = buckets_.try_emplace(std::string(kind)).first;
    }
    Bucket& bucket = found->second;
    if (bucket.admitted == 0 || now - bucket.window_start >= window) {
        bucket.window_start = now;
        bucket.admitted = 0;
    }
    if (bucket.admitted == burst) {
        ++bucket.suppressed;
        return std::nullopt;
    }
    ++bucket.admitted;
    return std::exchange(bucket.suppressed, 0);
}

}  // namespace muster
