// `muster services` and `muster pick`.
#pragma once

#include "cli/command.h"

namespace muster::cli {

void add_service_commands(CommandTable& table);

}  // namespace muster::cli
