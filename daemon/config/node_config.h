// What the settings say to the deciding part of a member: the same for the agent that runs and for
// the members of a rehearsal.
#pragma once

#include "agent/node/node.h"
#include "daemon/config/settings.h"

namespace muster {

// Its addresses, its chance and its memory are whoever runs it's.
NodeConfig node_config(const Settings& settings);

}  // namespace muster
