// Makes up the event for `muster hooks test`. Pure.
#pragma once

#include <chrono>
#include <cstdint>

#include "agent/features/history/member_snapshot.h"
#include "agent/features/hooks/invocation.h"
#include "agent/features/hooks/spec.h"
#include "swim/base/time.h"

namespace muster::hooks {

inline constexpr Duration max_test_timeout = std::chrono::seconds(60);

// Returns the environment and input for one of the events that the hook selects, with
// MUSTER_CAUSE=test. A hook may fence or deregister the member of a departure, suspicion, conflict
// or service-down, so that member does not exist. Other events are about the caller.
Invocation make_test_invocation(const Spec& spec, const Caller& caller,
                                const history::MemberSnapshot& members, std::int64_t wall_ns);

}  // namespace muster::hooks
