// `muster lock`, `locks`, `unlock` and `once` (docs/locks.md).
#pragma once

#include "cli/command.h"

namespace muster::cli {

void add_lock_commands(CommandTable& table);
void add_revoke_command(CommandTable& table);
void add_job_commands(CommandTable& table);

}  // namespace muster::cli
