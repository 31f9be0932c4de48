// The parts of a reloaded configuration that a running agent can apply.
#pragma once

#include <string>
#include <vector>

#include "agent/core/cluster/tags/tags.h"
#include "agent/core/ring/settings.h"
#include "agent/features/hooks/spec.h"
#include "agent/features/services/spec.h"
#include "agent/frontends/api/protocol/status.h"
#include "swim/base/notice.h"

namespace muster {

struct ReloadedConfig {
    std::vector<hooks::Spec> hooks;
    cluster::Tags tags;
    LogLevel log_level = LogLevel::Info;
    std::vector<std::string> needs_restart;  // one phrase for each other setting that changed
    std::vector<api::ConfigEntry> entries;   // the whole new configuration
    std::vector<services::Spec> services = {};
    std::vector<ring::RingSettings> rings = {};
};

}  // namespace muster
