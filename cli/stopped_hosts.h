// Finds the hosts that belong to the cluster, but that a command cannot reach for now.
#pragma once

#include <set>

#include "agent/frontends/api/protocol/members.h"
#include "cli/context.h"

namespace muster::cli {

// Returns the musterd members of `list` that have left, and the invited hosts that it lacks.
std::set<Bytes> stopped_hosts(const Context& context, const api::MembersReply& list);

}  // namespace muster::cli
