// Allocates sequence numbers for direct and relayed pings, and ids for outbound streams.
#pragma once

#include <cstdint>

#include "swim/output.h"

namespace muster::swim {

// Both counters start at 1. The ping sequence skips 0 when it wraps.
struct SequenceNumbers {
    std::uint32_t sequence = 0;
    std::uint64_t stream = 0;

    std::uint32_t next_sequence() {
        sequence = sequence + 1 == 0 ? 1 : sequence + 1;
        return sequence;
    }
    StreamId next_stream() { return {++stream, /*inbound=*/false}; }
};

}  // namespace muster::swim
