// The interface through which the layer above adds its data to SWIM's messages. The methods are
// called when a message is encoded and must have no side effects.
#pragma once

#include "swim/base/bytes.h"

namespace muster::swim {

class Delegate {
public:
    virtual ~Delegate() = default;

    // Appends the user state of a push/pull (Serf's clocks, statuses and recent events).
    virtual void append_user_state(bool join, Bytes& out) const = 0;
    // Appends the payload of an ack to a direct ping (Serf's coordinates), if there is one.
    virtual void append_ack_payload(Bytes& out) const = 0;
};

}  // namespace muster::swim
