// Builds the effective configuration that `muster config` prints: the value and origin of every
// option. It is built here so that secrets are hidden before they reach the API. Pure.
#pragma once

#include <vector>

#include "agent/frontends/api/protocol/status.h"
#include "daemon/config/daemon_config.h"
#include "daemon/config/origin.h"

namespace muster {

// Returns one entry per option in the order of all_options(), with one entry per tag ("tag.role").
// The [[ring]] tables ("ring.NAME") and [[hook]] tables ("hook.NAME") follow, each with its keys as
// written in the file.
// REQUIRES: `config` was loaded without errors from these origins and tables.
std::vector<api::ConfigEntry> effective_config(const DaemonConfig& config, const Origins& origins,
                                               const std::vector<ConfigTable>& rings,
                                               const std::vector<ConfigTable>& hooks,
                                               const std::vector<ConfigTable>& provides);

}  // namespace muster
