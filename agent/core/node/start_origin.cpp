#include "agent/core/node/start_origin.h"

namespace muster {

namespace {

// The run was still waiting. It saved its members as failed meanwhile, which is no verdict.
constexpr char members_awaited[] = "waiting";
// The run had waited in vain for the members left behind. Snapshot::left stays set until the node
// meets a member, although that run has not left.
constexpr char members_gone[] = "gone";
// The run has left only because it was stopped, so the next one looks for the members.
constexpr char members_kept[] = "stopped";

// Returns true if the members that the previous run saved as failed or left are presumably still
// gone. That holds only after a mere restart of an agent that had stopped looking for them, so that
// the last working host keeps serving. While a host is down, any member may return.
bool knows_who_is_gone(const Snapshot& snapshot) {
    const bool has_looked =
        snapshot.left ? snapshot.awaited_members == members_gone : snapshot.awaited_members.empty();
    return has_looked && !snapshot.has_rebooted;
}

}  // namespace

Expectation expectation_at_start(const Snapshot& snapshot, BytesView self,
                                 const ClusterMemory& memory) {
    Expectation expected;
    const bool trusts_snapshot = knows_who_is_gone(snapshot);
    bool had_company = false;
    for (const cluster::SavedMember& member : snapshot.members) {
        // Members that were left behind keep the status that they had at the leave.
        const bool is_gone = trusts_snapshot && (snapshot.left || !was_present(member.status));
        if (is_gone || member.name == self)
            continue;
        expected.may_be_running.insert(member.name);
        had_company = had_company || was_present(member.status);
    }
    // The host list and the reaped members outlast the member list.
    if (memory.awaits_host_list)
        expected.origin = snapshot.members.empty() ? StartOrigin::Invited : StartOrigin::Member;
    else if (had_company)
        expected.origin = StartOrigin::Member;
    else if (!expected.may_be_running.empty() || (memory.lists_other_hosts && !trusts_snapshot))
        expected.origin = StartOrigin::LastToStop;
    else if (!snapshot.members.empty() || memory.has_host_list || memory.has_reaped_members)
        expected.origin = StartOrigin::Survivor;
    return expected;
}

Bytes save_wait(bool awaits_members, bool keeps_leave) {
    if (awaits_members)
        return members_awaited;
    return keeps_leave ? members_gone : "";
}

Bytes save_stop() {
    return members_kept;
}

bool has_only_stopped(const Snapshot& snapshot) {
    return snapshot.awaited_members == members_kept;
}

}  // namespace muster
