// `muster service`, which changes this host's instances.
#pragma once

#include "cli/command.h"

namespace muster::cli {

void add_local_service_commands(CommandTable& table);

}  // namespace muster::cli
