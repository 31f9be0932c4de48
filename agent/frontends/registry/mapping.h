// Validates a registration and maps it onto an instance, with Consul's defaults
// (docs/consul.md). Pure.
#pragma once

#include <vector>

#include "agent/features/services/spec.h"
#include "agent/frontends/api/protocol/registrations.h"

namespace muster::registry {

// Returns the instance, with its checks in the same order. None of them runs a command. If the
// address is a host name, the description has it and the instance is unresolved.
Result<services::Spec> to_spec(const api::Registration& registration);

// Returns the checks of `registration`, with Consul's defaults for their IDs.
std::vector<api::RegisteredCheck> identified_checks(const api::Registration& registration);
// Returns `before`, in which each of `added` replaces the check with its ID or is appended.
std::vector<api::RegisteredCheck> merge_checks(std::vector<api::RegisteredCheck> before,
                                               const std::vector<api::RegisteredCheck>& added);

Result<services::CheckSpec> to_check_spec(const api::RegisteredCheck& check);
// Sets the interval, timeout, `rise` and `fall` of a polled check. `out.kind` must be set.
Result<void> set_schedule(const api::RegisteredCheck& check, services::CheckSpec& out);

}  // namespace muster::registry
