// What the repair of missed gossip has done and found (swim/repair.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "swim/base/bytes.h"

namespace muster::swim {

struct RepairCounts {
    std::uint64_t offers = 0;     // pings and acks that offered recent broadcasts
    std::uint64_t wants = 0;      // requests sent
    std::uint64_t gives = 0;      // requests answered
    std::uint64_t repairs = 0;    // offered broadcasts that this node lacked and obtained
    std::uint64_t fallbacks = 0;  // push/pulls started because UDP did not bring them
};

// A peer acked every small ping and no large one (swim/mtu_check.h).
struct LargePacketLoss {
    Bytes peer;
    std::size_t delivered_size = 0;
    std::size_t lost_size = 0;  // the packet budget
};

struct RepairStatus {
    RepairCounts counts;
    std::optional<LargePacketLoss> large_packet_loss;
};

}  // namespace muster::swim
