// `muster drain`.
#pragma once

#include "cli/command.h"

namespace muster::cli {

void add_drain_commands(CommandTable& table);

// Declares --for, which limits a drain. `time` stays zero without it.
Flag& declare_drain_time(FlagSet& flags, Duration& time);

}  // namespace muster::cli
