// The rules of `muster doctor` that concern service instances. Pure.
#pragma once

#include "agent/features/diagnostics/report.h"
#include "agent/frontends/api/protocol/services.h"

namespace muster::diagnostics {

struct ServiceFacts {
    std::vector<api::InstanceInfo> instances;  // this agent's, with their checks
    bool is_sandboxed = false;                 // systemd restricts the agent and its children
    bool advertises_loopback = false;
    std::vector<services::Instance> drained = {};  // by `muster service drain`, on any live member
};

void diagnose(const ServiceFacts& facts, Report& out);

}  // namespace muster::diagnostics
