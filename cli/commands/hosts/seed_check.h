// Checks an identity against the host lists of its seeds, before any agent has used it.
#pragma once

#include "agent/features/hosts/identity.h"
#include "cli/context.h"

namespace muster::cli {

// Fails if seeds answer, but none of them lists the identity. Only warns if none answers, because
// a host may be enrolled before its network is ready.
Result<void> check_with_seeds(const Context& context, const hosts::Identity& identity);

}  // namespace muster::cli
