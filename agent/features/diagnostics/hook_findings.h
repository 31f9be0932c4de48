// The rules of `muster doctor` that concern hooks. Pure.
#pragma once

#include "agent/features/diagnostics/report.h"
#include "agent/features/diagnostics/watch_reports.h"
#include "agent/features/hooks/scheduler.h"

namespace muster::diagnostics {

struct HookFacts {
    std::vector<hooks::HookStatus> hooks;
    std::vector<hooks::Spec> hook_specs = {};  // in the same order
    bool lacks_voters = false;
    bool election_is_off = false;
    bool has_voters = false;
    Bytes leader = {};  // empty if none is known
    std::vector<FailingWatch> watches = {};
    std::string load_error = {};                            // see Dispatcher::load_error()
    std::map<std::string, std::size_t> removed_hooks = {};  // with the number of their dead letters
};

void diagnose(const HookFacts& facts, Report& out);
// The part of diagnose() that does not depend on how runs have ended.
void diagnose_configuration(const HookFacts& facts, Report& out);

}  // namespace muster::diagnostics
