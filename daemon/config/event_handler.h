// Serf's `--event-handler` (docs/protocol/rpc.md section 13): its specifications work unchanged,
// each as one hook with all of its filters. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "agent/hooks/spec.h"
#include "swim/base/result.h"

namespace muster {

// What the names of these hooks begin with; a [[hook]] cannot have such a one.
inline constexpr std::string_view event_handler_name = "event-handler-";

// Of each `[FILTER[,FILTER...]=]COMMAND`, in their order. The error names the specification and
// what is wrong with it.
//
// What waits for a hook is kept under its name, so a name follows from the specification alone,
// whatever stands before it: `event-handler-` and 8 hex digits of its hash. Equal ones are told
// apart by a `-2`, `-3` at the end.
Result<std::vector<hooks::Spec>> event_handlers(const std::vector<std::string>& texts);

}  // namespace muster
