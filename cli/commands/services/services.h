// `muster services`, `muster pick` and `muster service`.
#pragma once

#include "cli/command.h"

namespace muster::cli {

void add_service_commands(CommandTable& table);

}  // namespace muster::cli
