// Builds the library's copy of a ring from the member list that the agent exports. Performs no I/O.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "agent/client/muster/client.h"
#include "agent/core/ring/ring.h"
#include "agent/frontends/api/protocol/ring.h"
#include "swim/base/result.h"

namespace muster::client {

struct Ring::Parts {
    ring::SharedRing ring;
    std::string fingerprint;
    std::string self;
    std::size_t replicas = 1;
};
using RingCopy = std::shared_ptr<const Ring::Parts>;

// Builds the ring, reusing the unchanged parts of `before`, which may be null. Returns an error if
// the ring cannot be built or its fingerprint differs from the agent's.
Result<RingCopy> copy_ring(const api::RingExportReply& exported, const RingCopy& before);
// Returns the ring that the other members use once this host has failed, which may be `copy`
// itself.
Result<RingCopy> without_self(const RingCopy& copy);

}  // namespace muster::client
