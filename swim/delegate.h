// The interface through which the layer above adds its data to SWIM's messages. The methods are
// called when a message is encoded and must have no side effects.
#pragma once

#include <cstdint>
#include <optional>

#include "swim/base/bytes.h"
#include "swim/base/endpoint.h"

namespace muster::swim {

struct Departure {
    Endpoint endpoint;
    std::uint32_t incarnation = 0;
    bool has_left = false;          // also if an operator forced it to
    bool has_leave_intent = false;  // a member that only changes its address sends none
};

class Delegate {
public:
    virtual ~Delegate() = default;

    // Appends the user state of a push/pull (Serf's clocks, statuses and recent events). A reply is
    // sent at once, but the layer above may hold a request back.
    virtual void append_user_state(bool join, bool is_reply, Bytes& out) const = 0;
    // Appends the payload of an ack to a direct ping (Serf's coordinates), if there is one.
    virtual void append_ack_payload(Bytes& out) const = 0;
    // Returns the address and incarnation at which a member failed or left, or nullopt if it is not
    // known to have done so. The layer above remembers that for longer than the member table does.
    virtual std::optional<Departure> find_departure(BytesView /*name*/) const {
        return std::nullopt;
    }
    // Returns false for a name that must not become a live member.
    virtual bool admits(BytesView /*name*/) const { return true; }
};

}  // namespace muster::swim
