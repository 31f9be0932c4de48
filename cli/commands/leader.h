// `muster leader` and `muster voters`.
#pragma once

#include "agent/frontends/api/protocol/leader.h"
#include "agent/frontends/api/protocol/members.h"
#include "cli/command.h"

namespace muster::cli {

void add_leader_commands(CommandTable& table);

// Returns true if a command may count on this voter. The election alone counts a voter as reachable
// for a lease after its last response, even if `list` shows that it has left.
bool is_reachable(const api::LeaderReply::Voter& voter, const api::MembersReply& list);

}  // namespace muster::cli
