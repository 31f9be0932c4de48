#include "agent/log/rate_limiter.h"

#include <algorithm>
#include <utility>

namespace muster {

std::string RateLimiter::kind_of(std::string_view text) {
    constexpr std::size_t max_length = 200;  // a peer can choose a name of any length
    text = text.substr(0, max_length);
    std::string kind;
    while (!text.empty()) {
        const std::size_t size = std::min(text.find(' '), text.size());
        const std::string_view word = text.substr(0, size);
        const bool has_digit =
            std::any_of(word.begin(), word.end(), [](char c) { return c >= '0' && c <= '9'; });
        if (!has_digit) {
            kind += word;
            kind += ' ';
        }
        text.remove_prefix(std::min(size + 1, text.size()));
    }
    return kind;
}

std::optional<std::uint64_t> RateLimiter::admit(TimePoint now, std::string_view kind) {
    auto found = buckets_.find(kind);
    if (found == buckets_.end()) {
        if (buckets_.size() >= max_kinds)
            std::erase_if(buckets_, [now](const auto& each) {
                return now - each.second.window_start >= window;
            });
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
