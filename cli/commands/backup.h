// `muster backup` saves a copy of the agent's data directory.
#pragma once

#include "cli/command.h"

namespace muster::cli {

void add_backup_command(CommandTable& table);

}  // namespace muster::cli
