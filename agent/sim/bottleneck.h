// Bottleneck is a link of limited bandwidth that all traffic shares. Packets wait in one queue, and
// are dropped when it is full. A round trip therefore waits in the queue twice. Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "swim/base/time.h"

namespace muster::sim {

class Bottleneck {
public:
    struct Limits {
        std::uint64_t bits_per_second = 0;  // 0: unlimited
        Duration queue{};                   // the longest wait
    };

    void set_limits(Limits limits) {
        limits_ = limits;
        busy_until_ = {};
    }

    // Returns how long a datagram takes to pass, or nullopt if it is dropped.
    std::optional<Duration> datagram(TimePoint now, std::size_t size) {
        if (is_full(now))
            return std::nullopt;
        return enqueue(now, size + udp_headers);
    }

    // Returns how long a piece of a stream takes to pass, with its acknowledgement. If the queue is
    // full, that includes one retransmission.
    Duration segment(TimePoint now, std::size_t size) {
        const Duration retransmission = is_full(now) ? limits_.queue : Duration::zero();
        return retransmission + enqueue(now, size + 2 * tcp_headers);
    }

private:
    // With Ethernet and IPv4.
    static constexpr std::size_t udp_headers = 42;
    static constexpr std::size_t tcp_headers = 66;

    bool is_full(TimePoint now) const { return busy_until_ > now + limits_.queue; }

    Duration enqueue(TimePoint now, std::size_t size) {
        if (limits_.bits_per_second == 0)
            return Duration::zero();
        const Duration sending = Duration(std::chrono::seconds(8)) *
                                 static_cast<Duration::rep>(size) /
                                 static_cast<Duration::rep>(limits_.bits_per_second);
        busy_until_ = std::max(busy_until_, now) + sending;
        return busy_until_ - now;
    }

    Limits limits_;
    TimePoint busy_until_{};
};

}  // namespace muster::sim
