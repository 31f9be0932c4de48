// Change reports that a ring has switched to a different member set. agent/core/ring/tracker.h
// describes when that happens. It has its own header because the widely included
// agent/core/node/effects.h needs it.
#pragma once

#include <memory>

#include "swim/base/bytes.h"

namespace muster::ring {

class MemberSet;
using SharedMembers = std::shared_ptr<const MemberSet>;

struct Change {
    Bytes ring;  // the ring's name
    SharedMembers before;
    SharedMembers after;
};

}  // namespace muster::ring
