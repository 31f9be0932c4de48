// A ring as this library computes it, from its members as the agent tells them. Pure.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "agent/api/messages/ring_reader.h"
#include "agent/client/muster/client.h"
#include "agent/ring/ring.h"
#include "swim/base/result.h"

namespace muster::client {

struct Ring::Parts {
    ring::SharedRing ring;
    std::string fingerprint;
    std::string self;
    std::size_t replicas = 1;
};
using RingCopy = std::shared_ptr<const Ring::Parts>;

// `before`: the last one, of which most is the same; may be null. The error: it is not the ring
// that the agent has.
Result<RingCopy> copy_ring(const api::ReadRingExport& told, const RingCopy& before);

}  // namespace muster::client
