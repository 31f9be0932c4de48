// The rules of `muster doctor` that concern this agent's service instances. Pure.
#pragma once

#include "agent/features/diagnostics/report.h"
#include "agent/frontends/api/protocol/services.h"

namespace muster::diagnostics {

struct ServiceFacts {
    std::vector<api::InstanceInfo> instances;  // this agent's, with their checks
    bool is_sandboxed = false;                 // systemd restricts the agent and its children
    bool advertises_loopback = false;
};

void diagnose(const ServiceFacts& facts, Report& out);

}  // namespace muster::diagnostics
