// Converts Serf's `--event-handler` specifications (docs/protocol/rpc.md section 13) to hooks. Each
// specification becomes one hook with all of its filters. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "agent/features/hooks/spec.h"
#include "swim/base/result.h"

namespace muster {

// The name prefix of these hooks. A [[hook]] must not use it.
inline constexpr std::string_view event_handler_prefix = "event-handler-";

// Returns one hook for each `[FILTER[,FILTER...]=]COMMAND`, in order. An error quotes the invalid
// specification.
//
// Pending deliveries are stored under the hook's name, so the name must not depend on the position
// in the list. It is `event-handler-` plus 8 hex digits of the specification's hash. Duplicates get
// the suffix `-2`, `-3` and so on.
Result<std::vector<hooks::Spec>> parse_event_handlers(const std::vector<std::string>& texts);

}  // namespace muster
