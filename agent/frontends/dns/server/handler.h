// The interface between the listeners and the code that answers their queries.
#pragma once

#include <functional>

#include "agent/frontends/dns/responder.h"

namespace muster::dns {

// Sends a response. An empty one means that the query gets none.
using Reply = std::function<void(Bytes response)>;
// Must call `reply` at most once, during the call or later, and only while the listener exists.
using Handler = std::function<void(Bytes query, Transport transport, Reply reply)>;

}  // namespace muster::dns
