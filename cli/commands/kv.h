// `muster kv`.
#pragma once

#include "cli/command.h"

namespace muster::cli {

void add_kv_commands(CommandTable& table);

}  // namespace muster::cli
