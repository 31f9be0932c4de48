// `muster doctor`.
#pragma once

#include "cli/command.h"

namespace muster::cli {

void add_doctor_command(CommandTable& table);

}  // namespace muster::cli
