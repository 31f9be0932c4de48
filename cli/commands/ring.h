// `muster ring` and `muster drain`.
#pragma once

#include "cli/command.h"

namespace muster::cli {

void add_ring_commands(CommandTable& table);

}  // namespace muster::cli
