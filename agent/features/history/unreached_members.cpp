#include "agent/features/history/unreached_members.h"

namespace muster::history {

UnreachedMembers::UnreachedMembers(const MemberSnapshot& recorded) {
    for (const auto& [name, entry] : recorded)
        if (is_live(entry.state))
            members_.emplace(name, entry);
}

void UnreachedMembers::observe(const Change& change) {
    if (change.kind == Kind::Start)
        self_ = change.subject;
    if (is_member_event(change.kind))
        members_.erase(change.subject);
    // The hooks for this agent's own leave cannot wait. Its next run begins with its own join.
    if (change.kind == Kind::MemberLeave && change.subject == self_)
        clear();
}

std::vector<Change> UnreachedMembers::failures(const MemberSnapshot& current) const {
    std::vector<Change> changes = diff(members_, current, cause_restart);
    std::erase_if(changes, [](const Change& change) {
        return change.kind != Kind::MemberFailed || !is_live(change.from);
    });
    return changes;
}

}  // namespace muster::history
