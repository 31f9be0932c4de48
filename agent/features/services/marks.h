// A mark says why an instance is down although its check may pass. Marks follow the counter in the
// tag muster.svc (docs/internals/services.md, "Wire format").
#pragma once

#include "agent/features/services/instance.h"

namespace muster::services {

enum class Mark : char { Drained = '/', Damped = '~' };

Bytes encode_mark(Mark mark, const InstanceName& name);
// `counter` is the value of a member's tag muster.svc.
bool has_mark(BytesView counter, Mark mark, const InstanceName& name);

}  // namespace muster::services
