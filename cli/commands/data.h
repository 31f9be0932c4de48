// `muster data`, which publishes this member's keys and reads those of all members.
#pragma once

#include "agent/frontends/api/protocol/data.h"
#include "cli/command.h"

namespace muster::cli {

void add_data_commands(CommandTable& table);

// Names the members whose copies are stale. Returns true if there are any.
bool warn_of_stale_data(const Context& context, const api::DataReply& reply);

}  // namespace muster::cli
