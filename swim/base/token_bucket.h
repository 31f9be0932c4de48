// A token bucket rate limiter. Pure.
//
//     tokens = min(burst, tokens + rate * elapsed time); each use takes one token
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "swim/base/time.h"

namespace muster {

class TokenBucket {
public:
    // `rate` is in tokens per second, and 0 disables the limit. `burst` is the bucket's capacity.
    struct Limits {
        std::uint32_t rate = 200;
        std::uint32_t burst = 250;
    };

    explicit TokenBucket(Limits limits)
        : limits_(limits),
          per_token_(Duration(std::chrono::seconds(1)) / std::max(1U, limits.rate)) {}
    // For rates below one token per second. limits().rate is then only an upper bound.
    TokenBucket(Duration per_token, std::uint32_t burst)
        : limits_{.rate = 1, .burst = burst}, per_token_(per_token) {}

    // Takes a token and returns nullopt. If the bucket is empty, returns the time until the next
    // token is available.
    std::optional<Duration> take(TimePoint now) {
        if (limits_.rate == 0)
            return std::nullopt;
        // The token count is implicit. The bucket was empty at empty_at_ and has filled since.
        empty_at_ = started_ ? std::max(empty_at_, now - capacity()) : now - capacity();
        started_ = true;
        if (now - empty_at_ < per_token_)
            return per_token_ - (now - empty_at_);
        empty_at_ += per_token_;
        return std::nullopt;
    }
    // Returns the time from which take() succeeds.
    TimePoint next_token() const { return started_ ? empty_at_ + per_token_ : TimePoint::min(); }
    // Returns the time from which the bucket is full.
    TimePoint full_at() const { return started_ ? empty_at_ + capacity() : TimePoint::min(); }
    void refill() { started_ = false; }
    const Limits& limits() const { return limits_; }

private:
    Duration capacity() const { return per_token_ * std::max(1U, limits_.burst); }

    Limits limits_;
    Duration per_token_;
    bool started_ = false;
    TimePoint empty_at_{};
};

}  // namespace muster
