#include "agent/features/diagnostics/member_notes.h"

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
        out.notes.push_back("failed members: " + sorted_names(others) + " (see `muster explain " +
                            shell_argument_for(others) + "`)");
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
        out.notes.push_back("the ring weight of " + sorted_names(members) +
                            " is invalid and counts as 1: set the tag `" + tag +
                            "` there to a whole number from 0 to " +
                            std::to_string(ring::max_weight));
    }
}

}  // namespace muster::diagnostics
