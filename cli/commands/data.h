// `muster data`, which publishes this member's keys and reads those of all members.
#pragma once

#include "cli/command.h"

namespace muster::cli {

void add_data_commands(CommandTable& table);

}  // namespace muster::cli
