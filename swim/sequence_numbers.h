// Numbers that direct pings, relayed pings and streams of ours are told apart by.
#pragma once

#include <cstdint>

#include "swim/output.h"

namespace muster::swim {

// Both wrap; 0 is never used.
struct Counters {
    std::uint32_t sequence = 0;
    std::uint64_t stream = 0;

    std::uint32_t next_sequence() {
        sequence = sequence + 1 == 0 ? 1 : sequence + 1;
        return sequence;
    }
    StreamId next_stream() { return {++stream, /*inbound=*/false}; }
};

}  // namespace muster::swim
