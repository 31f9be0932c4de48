// The rule that no agent runs open by accident. An agent that has neither a key nor an identity
// accepts any host that reaches its port. It therefore starts only if allow_unencrypted is set, or
// if it gossips on loopback alone and no variable for a key is empty. Pure: all reads go through
// Environment.
#pragma once

#include <string>

#include "daemon/config/environment.h"
#include "daemon/config/load.h"
#include "swim/base/result.h"

namespace muster {

// Fails if the agent must not start. If only its loopback address lets it start, it is kept at that
// address, and does not follow its interface to another.
// REQUIRES: resolve_addresses() has succeeded.
Result<void> refuse_open_gossip(DaemonConfig& config, const Environment& environment);

// Returns the warning of --validate if a start would lack a key or an identity, or else an empty
// string. It is no error, because a shell often lacks the agent's variables.
std::string missing_key_warning(const LoadedConfig& loaded, const Environment& environment);

}  // namespace muster
