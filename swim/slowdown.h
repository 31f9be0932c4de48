// Slowdown is the factor by which this node stretches its timers while acks arrive late
// (docs/internals/detection.md, "Congestion"). A late ack shows that the member is alive and that
// packets wait in a queue. Treating it as lost would add suspicions and refutations to that queue.
//
// Only a standing queue raises the factor: every ack for a whole probe interval was late, and they
// came from several members. So one slow member, a burst of old acks after a pause, and silence all
// leave it alone. Long or repeated stalls of this node raise it too. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "swim/config.h"

namespace muster::swim {

class Slowdown {
public:
    static constexpr unsigned max_factor = 8;

    explicit Slowdown(const Config& config) : config_(config) {}

    // Records that a ping was sent. Its ack is measured even after the sender has given up on it.
    void note_ping(TimePoint now, std::uint32_t sequence, const Endpoint& to);
    // Measures and returns the round trip if the ack comes directly from the member that was
    // pinged. `peers` is the number of other live members.
    std::optional<Duration> note_ack(TimePoint now, std::uint32_t sequence, const Endpoint& from,
                                     std::size_t peers);
    // Records that this node ran a timer this much too late. Returns true if it slows down.
    bool note_stall(TimePoint now, Duration lag);
    // Lowers the factor gradually. It needs no deadline, because the node ticks for each probe.
    void tick(TimePoint now);

    // Returns a value from 1 to max_factor.
    unsigned factor() const { return factor_; }
    Duration scale(Duration time) const { return time * factor_; }
    // Returns true if the timers are stretched, or the latest ack was late and is recent. A member
    // that has not answered may then still do so.
    bool expects_late_acks(TimePoint now) const;

private:
    struct SentPing {
        std::uint32_t sequence = 0;  // 0 once it is acked
        std::uint32_t member = 0;    // a hash of the address
        TimePoint at;
    };
    struct LateAck {
        std::uint32_t member = 0;
        Duration round_trip{};
    };

    void note_round_trip(TimePoint now, std::uint32_t member, Duration round_trip,
                         std::size_t peers);
    void raise(TimePoint now, Duration delay);

    const Config& config_;
    std::array<SentPing, 256> pings_{};  // indexed by the sequence number
    // The latest acks of up to three members, oldest first. A prompt ack clears them.
    std::vector<LateAck> late_;
    TimePoint late_since_;
    TimePoint last_late_;
    TimePoint last_stall_ = TimePoint::min();
    unsigned factor_ = 1;
    TimePoint next_step_{};
};

}  // namespace muster::swim
