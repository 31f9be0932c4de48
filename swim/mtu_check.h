// Finds out whether a path drops large packets, as a tunnel does where fragments or ICMP are
// filtered. Idle probes are small and pass, so the only symptom is that gossip often needs repair.
//
// After many repairs, it pings the last peer with both small and large packets. The result is only
// reported, and no packet size depends on it. It needs no timer. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "swim/base/random.h"
#include "swim/config.h"
#include "swim/member_table.h"
#include "swim/repair_status.h"
#include "swim/sender.h"
#include "swim/sequence_numbers.h"

namespace muster::swim {

// Packets of this size are assumed to fit every path. It is also the smallest packet_budget.
inline constexpr std::size_t small_packet_size = 1024;

class MtuCheck {
public:
    MtuCheck(const Config& config, Sender& sender, SequenceNumbers& sequences);

    // Records a repair from `peer`, and starts a check if one is due. Acks are sent to `self`.
    void note_repair(TimePoint now, const Member& peer, const Endpoint& self, Output& out);
    // Handles any ack.
    void ack(std::uint32_t sequence);
    // Returns the result of the last check, if it is recent and found that large packets are lost.
    std::optional<LargePacketLoss> result(TimePoint now) const;

private:
    struct PaddedPing {
        std::uint32_t sequence = 0;
        bool large = false;
    };

    void send_ping(const Member& peer, const Endpoint& self, bool large, Output& out);

    const Config& config_;
    Sender& sender_;
    SequenceNumbers& sequences_;
    Random random_;
    std::vector<TimePoint> repairs_;      // the recent ones since the last check
    std::optional<TimePoint> checked_;    // when the last check began
    Bytes peer_;                          // its target
    std::vector<PaddedPing> unanswered_;  // its pings without an ack
};

}  // namespace muster::swim
