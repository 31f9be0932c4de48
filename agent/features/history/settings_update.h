// Recognises the `member-update` that only announces a write to the shared settings. Pure.
//
// Such an update runs no hook and no command of a watch. The member has not changed, the write has
// its own event, and a command that writes a setting would trigger itself forever.
#pragma once

#include "agent/features/history/change.h"
#include "swim/base/bytes.h"

namespace muster::history {

// Returns a member's encoded tags without the one that announces its writes. A user's tag of that
// name stays.
Bytes without_settings_tag(BytesView member, BytesView tags);

bool only_announces_settings(const Change& change);

}  // namespace muster::history
