// RingSnapshot is a copy of one of the agent's rings. It gives all keys of a long run their owners
// in the same ring, however the members change meanwhile.
#pragma once

#include <optional>

#include "agent/core/ring/ring.h"
#include "agent/frontends/api/protocol/ring.h"
#include "cli/context.h"

namespace muster::cli {

class RingSnapshot {
public:
    // Copies the ring that `request` names, and keeps its options. Fails if the agent would refuse
    // the request.
    static Result<RingSnapshot> take(Client& client, const api::RingOwnersRequest& request);

    // Returns what the agent would have replied for this key.
    api::RingOwnersReply owners(const Bytes& key) const;

private:
    RingSnapshot() = default;

    Bytes name_;
    ring::SharedRing ring_;
    ring::OwnerRequest request_{};
    std::optional<format::TextMap> addresses_;  // by member, if they were requested
};

}  // namespace muster::cli
