// What a command of `muster watch` is told of the agent, asked of the agent: as agent/hooks/ tells
// its hooks.
#pragma once

#include "agent/history/member_snapshot.h"
#include "agent/hooks/invocation.h"
#include "cli/context.h"

namespace muster::cli {

Result<hooks::Caller> ask_caller(Client& client);
// All members as they are now.
Result<history::MemberSnapshot> ask_members(Client& client);

}  // namespace muster::cli
