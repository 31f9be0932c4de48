// `muster run --as-leader`, which runs a command only while this host holds the lease.
#pragma once

#include "cli/command.h"

namespace muster::cli {

void add_run_command(CommandTable& table);

}  // namespace muster::cli
