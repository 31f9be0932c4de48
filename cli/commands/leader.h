// `muster leader` and `muster voters`.
#pragma once

#include "cli/command.h"

namespace muster::cli {

void add_leader_commands(CommandTable& table);

}  // namespace muster::cli
