#include "agent/features/diagnostics/member_notes.h"

#include <fmt/format.h>

#include "agent/core/ring/member_set.h"
#include "agent/features/diagnostics/host_findings.h"
#include "swim/base/shell_words.h"

namespace muster::diagnostics {
namespace {

std::string sorted_names(const std::set<Bytes>& names) {
    return host_names({names.begin(), names.end()});
}

// Invited hosts have a note of their own: api::absent_hosts_note().
void note_failed_members(const MemberFacts& facts, Report& out) {
    std::set<Bytes> others = facts.failed;
    for (const api::AbsentHost& host : facts.absent)
        others.erase(host.name);
    if (!others.empty()) {
        out.notes.push_back(fmt::format("failed members: {} (see `muster explain {}`)",
                                        sorted_names(others), shell_argument_for(others)));
    }
}

}  // namespace

void diagnose(const MemberFacts& facts, Report& out) {
    note_failed_members(facts, out);
    if (!facts.drained.empty()) {
        out.notes.push_back(
            "drained hosts: " + sorted_names(facts.drained) +
            "; they get no traffic or ring keys (run muster drain off there to end that)");
    }
    for (const auto& [tag, members] : facts.bad_weights) {
        out.notes.push_back(
            fmt::format("the ring weight of {} is invalid and counts as 1: set the tag `{}` there "
                        "to a whole number from 0 to {}",
                        sorted_names(members), tag, ring::max_weight));
    }
}

}  // namespace muster::diagnostics
