#include "cli/commands/watch/hook_environment.h"

#include "agent/core/cluster/tags/tags.h"
#include "agent/features/hooks/quorum.h"
#include "agent/frontends/api/protocol/history.h"
#include "agent/frontends/api/protocol/leader.h"
#include "agent/frontends/api/protocol/status.h"

namespace muster::cli {

namespace {

using history::MemberState;

// As in the history, a member that is still leaving counts as alive.
MemberState snapshot_state(const api::MemberInfo& member) {
    const auto status = member.shown_status();
    if (status == api::MemberStatus::Suspect)
        return MemberState::Suspect;
    if (status == api::MemberStatus::Left)
        return MemberState::Left;
    return status == api::MemberStatus::Failed ? MemberState::Failed : MemberState::Alive;
}

history::MemberSnapshot snapshot_of(const api::MembersReply& reply) {
    history::MemberSnapshot snapshot;
    for (const api::MemberInfo& member : reply.members) {
        const Result<Bytes> tags = cluster::encode_tags(member.tags);
        snapshot[member.name] = {.state = snapshot_state(member),
                                 .endpoint = member.endpoint,
                                 .tags = tags ? *tags : Bytes(),
                                 .versions = member.versions,
                                 .incarnation = member.incarnation.value_or(0),
                                 .since_ns = member.since_ns.value_or(0)};
    }
    return snapshot;
}

// Reads the member list only if the answer depends on it.
Result<bool> reaches_quorum(Client& client, const api::LeaderReply& leader) {
    hooks::Quorum quorum{.needed = leader.needed, .reachable = leader.reachable};
    if (leader.leader)
        quorum.leader_age_ms = leader.age_ms;
    if (!quorum.is_claimed() || quorum.has_fresh_leader())
        return quorum.is_reached();
    const Result<api::MembersReply> members = client.members();
    if (!members)
        return members.error();
    for (const api::MemberInfo& member : members->members) {
        const MemberState state = snapshot_state(member);
        const bool is_suspected =
            member.held_until_ns ? *member.held_until_ns == 0
                                 : state == MemberState::Suspect || state == MemberState::Failed;
        for (const api::LeaderReply::Voter& voter : leader.voters)
            if (is_suspected && voter.reachable && voter.name == member.name)
                ++quorum.suspected;
    }
    return quorum.is_reached();
}

}  // namespace

Result<hooks::Caller> fetch_caller(Client& client) {
    const Result<api::StatsReply> stats = client.call(commands::stats);
    if (!stats)
        return stats.error();
    const auto leader = client.call(commands::leader);
    if (!leader)
        return leader.error();
    hooks::Caller caller;
    caller.name = api::stat(*stats, "agent", "name");
    if (const auto tags = stats->sections.find("tags"); tags != stats->sections.end())
        caller.tags = tags->second;
    caller.term = leader->term;
    caller.leader = leader->leader.value_or("");
    if (leader->mode == api::LeaderMode::Quorum) {
        const Result<bool> is_reached = reaches_quorum(client, *leader);
        if (!is_reached)
            return is_reached.error();
        caller.quorum = *is_reached;
    }
    caller.api = client.peer();
    return caller;
}

Result<history::MemberSnapshot> fetch_live_snapshot(Client& client) {
    const Result<api::MembersReply> members = client.members();
    if (!members)
        return members.error();
    return snapshot_of(*members);
}

Result<history::MemberSnapshot> fetch_member_snapshot(Client& client) {
    const Result<history::MemberSnapshot> members = fetch_live_snapshot(client);
    if (!members)
        return members.error();
    // A restarted agent records no join for a member that was alive before, so add those that it
    // has not reached yet. If the journal cannot be read, the watch itself reports that.
    const auto page = client.exchange(commands::history, {.limit = 1});
    if (!page)
        return page.error();
    const auto recorded = client.exchange(commands::members_at, {.seq = page->reply.newest});
    if (!recorded)
        return recorded.error();
    return history::with_recorded_members(*members, snapshot_of(recorded->reply));
}

}  // namespace muster::cli
