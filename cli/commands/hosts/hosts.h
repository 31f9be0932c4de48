// The commands `hosts` and `invite`. add_host_commands() also adds `init`, `enrol` and `evict`.
#pragma once

#include "cli/command.h"

namespace muster::cli {

void add_host_commands(CommandTable& table);

// Runs `keys status` for an agent that has an identity.
ExitStatus show_host_keys(const Context& context, Client& client);

}  // namespace muster::cli
