// Fetches the agent's state that the command of `muster watch` needs in order to get the same
// variables and input as a hook.
#pragma once

#include "agent/features/history/member_snapshot.h"
#include "agent/features/hooks/invocation.h"
#include "cli/context.h"

namespace muster::cli {

Result<hooks::Caller> fetch_caller(Client& client);
Result<history::MemberSnapshot> fetch_member_snapshot(Client& client);
// The same, without the members that only the journal still has as alive.
Result<history::MemberSnapshot> fetch_live_snapshot(Client& client);

}  // namespace muster::cli
