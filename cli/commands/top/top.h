// `muster top`: the terminal, its signals and its keyboard. render.h decides what is drawn.
#pragma once

#include "cli/command.h"

namespace muster::cli {

void add_top_command(CommandTable& table);

}  // namespace muster::cli
