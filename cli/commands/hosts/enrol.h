// The commands `init` and `enrol`, which write a host's identity before its agent starts.
#pragma once

#include "cli/command.h"

namespace muster::cli {

void add_init_command(CommandTable& table);
void add_enrol_command(CommandTable& table);

}  // namespace muster::cli
