// NameHolder records that the other members list this node's name at another address. That happens
// when a new machine replaces a failed host, or runs on a copy of a host's disk. They ignore this
// node until the other host has left or was reaped (docs/protocol/memberlist.md section 7.2).
#pragma once

#include <optional>

#include "swim/base/endpoint.h"
#include "swim/base/time.h"

namespace muster::swim {

struct NameHolder {
    Endpoint address;
    // When this node concluded that the name was free. It is nullopt while the name is held.
    std::optional<TimePoint> released_at;
    // The peer lists a failed host there, although another has accepted this node's address. That
    // peer has probably missed this node's move.
    bool is_outdated = false;
};

}  // namespace muster::swim
