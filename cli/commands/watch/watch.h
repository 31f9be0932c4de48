// `muster watch`, which prints each event or runs a command for it (docs/hooks.md).
#pragma once

#include "cli/command.h"

namespace muster::cli {

void add_watch_command(CommandTable& table);

}  // namespace muster::cli
