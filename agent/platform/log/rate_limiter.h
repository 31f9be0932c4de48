// RateLimiter limits each kind of log message to `burst` messages per `window`. It counts the
// suppressed messages and reports the count with the next message that it admits.
//
// Memory is bounded, because kinds beyond `max_kinds` share one bucket. Performs no I/O.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "swim/base/time.h"

namespace muster {

class RateLimiter {
public:
    // Returns nullopt if this message must be suppressed. Otherwise returns the number of messages
    // of this kind that were suppressed since the last admitted one.
    std::optional<std::uint64_t> admit(TimePoint now, std::string_view kind);

    static constexpr std::uint64_t burst = 5;
    static constexpr Duration window = std::chrono::seconds(30);
    static constexpr std::size_t max_kinds = 64;

private:
    struct Bucket {
        TimePoint window_start{};
        std::uint64_t admitted = 0;
        std::uint64_t suppressed = 0;
    };
    std::map<std::string, Bucket, std::less<>> buckets_;
};

}  // namespace muster
