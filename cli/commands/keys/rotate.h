// The command `keys rotate`. It carries out the steps that rotation_plan.h chooses.
#pragma once

#include "cli/command.h"

namespace muster::cli {

void add_rotate_command(CommandTable& table);

}  // namespace muster::cli
