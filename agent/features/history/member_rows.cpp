#include "agent/features/history/member_rows.h"

#include <utility>

#include "swim/output.h"

namespace muster::history {

namespace {

// The `number_before` of a leave or service-down whose member was only forgotten. These kinds have
// no other use for that column. A new column or kind would change the journal's format and the
// API's records, whereas a reader that ignores the mark sees an ordinary leave.
constexpr std::uint64_t forgotten_mark = 1;

// The leave has the recorded address and tags, because those are what a hook has to remove.
Change implied_leave(const MemberEntry& before, Change change) {
    change.kind = Kind::MemberLeave;
    change.to = MemberState::Left;
    change.endpoint = before.endpoint;
    change.incarnation = before.incarnation;
    change.tags = before.tags;
    change.tags_before.reset();
    change.payload.clear();
    return change;
}

// A moving member does send this leave, but an agent ignores it after its own restart, or once SWIM
// has reaped the member.
Change missed_leave(const MemberEntry& before, const Change& join) {
    Change leave = implied_leave(before, join);
    leave.cause = swim::to_string(swim::CauseKind::Left);
    leave.by.clear();
    leave.number = 0;  // a mark (marks.h) belongs to the join
    return leave;
}

Change implied_join(Change change) {
    change.kind = Kind::MemberJoin;
    change.from = MemberState::Left;
    change.to = MemberState::Alive;
    change.payload.clear();
    return change;
}

}  // namespace

std::vector<Change> member_rows(const MemberEntry* before, Change change,
                                const IsAddressInUse& is_in_use) {
    std::vector<Change> rows;
    if (!is_new(before, change) || (before == nullptr && change.to == MemberState::None))
        return rows;
    const Change observed = change;
    fill_previous(before, change);
    const bool has_moved = before != nullptr && is_live(change.to) &&
                           before->endpoint.plain() != change.endpoint.plain();
    // A hook that keeps a list by address would lose a member that has taken the old one.
    if (has_moved && before->state == MemberState::Failed && !is_in_use(before->endpoint)) {
        rows = {missed_leave(*before, change)};
        change.from = MemberState::Left;
    } else if (before != nullptr && is_live(before->state)) {
        if (change.to == MemberState::None) {
            rows = {implied_leave(*before, change)};
            mark_if_forgotten(observed, rows.front());
            change.from = MemberState::Left;
        } else if (has_moved) {
            rows = {implied_leave(*before, change), implied_join(change)};
            change.from = MemberState::Alive;
        }
    }
    rows.push_back(std::move(change));
    return rows;
}

// The member list has an unreached member as failed, while the history still has it as live.
void mark_if_forgotten(const Change& reap, Change& row) {
    if (reap.to == MemberState::None &&
        (reap.cause == cause_restart || reap.from == MemberState::Failed)) {
        row.number_before = forgotten_mark;
    }
}

bool is_forgotten(const Change& row) {
    return (row.kind == Kind::MemberLeave || row.kind == Kind::ServiceDown) &&
           row.number_before == forgotten_mark;
}

}  // namespace muster::history
