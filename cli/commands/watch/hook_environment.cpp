#include "cli/commands/watch/hook_environment.h"

#include "agent/api/messages/reply_reader_leader.h"
#include "agent/cluster/tags.h"

namespace muster::cli {

namespace {

using history::MemberState;

// A leave that is only announced is none yet, as in the history.
MemberState standing_of(const api::MemberInfo& member) {
    const BytesView status = member.shown_status();
    if (status == "suspect")
        return MemberState::Suspect;
    if (status == "left")
        return MemberState::Left;
    return status == "failed" ? MemberState::Failed : MemberState::Alive;
}

}  // namespace

Result<hooks::Caller> ask_caller(Client& client) {
    const Result<api::StatsReply> stats = client.stats();
    if (!stats)
        return stats.error();
    const auto leader = client.call_and_parse(api::Command::Leader, api::read_leader);
    if (!leader)
        return leader.error();
    hooks::Caller caller;
    if (const auto agent = stats->sections.find("agent"); agent != stats->sections.end()) {
        if (const auto name = agent->second.find("name"); name != agent->second.end())
            caller.name = name->second;
    }
    if (const auto tags = stats->sections.find("tags"); tags != stats->sections.end())
        caller.tags = tags->second;
    caller.term = leader->term;
    caller.leader = leader->leader.value_or("");
    if (leader->mode == "quorum")
        caller.quorum = leader->needed > 0 && leader->reachable >= leader->needed;
    caller.api = client.peer();
    return caller;
}

Result<history::MemberSnapshot> ask_members(Client& client) {
    const Result<api::MembersReply> members = client.members({});
    if (!members)
        return members.error();
    history::MemberSnapshot view;
    for (const api::MemberInfo& member : members->members) {
        const Result<Bytes> tags = cluster::encode_tags(member.tags);
        view[member.name] = {.state = standing_of(member),
                             .endpoint = member.endpoint,
                             .tags = tags ? *tags : Bytes(),
                             .versions = member.versions,
                             .incarnation = member.incarnation.value_or(0),
                             .since_ns = member.since_ns.value_or(0)};
    }
    return view;
}

}  // namespace muster::cli
