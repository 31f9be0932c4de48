// The notes of `muster doctor` about the cluster's members. Agents with the same view write the
// same text, so that `muster doctor --all` prints it once. Pure.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "agent/features/diagnostics/report.h"

namespace muster::diagnostics {

struct MemberFacts {
    std::vector<api::AbsentHost> absent = {};
    std::set<Bytes> failed = {};
    std::set<Bytes> drained = {};
    std::map<Bytes, std::set<Bytes>> bad_weights = {};  // the members, by the weight tag's name
};

void diagnose(const MemberFacts& facts, Report& out);

}  // namespace muster::diagnostics
