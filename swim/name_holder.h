// NameHolder is another host for which the members have recorded this node's name. They ignore
// this node until that host has left or was reaped (docs/protocol/memberlist.md section 7.2).
// A machine that replaces a failed host at a new address is in this state when it joins.
#pragma once

#include <optional>

#include "swim/base/endpoint.h"
#include "swim/base/time.h"

namespace muster::swim {

struct NameHolder {
    Endpoint address;
    // When a push/pull showed that the name was free. It is nullopt while the name is held.
    std::optional<TimePoint> released_at;
};

}  // namespace muster::swim
