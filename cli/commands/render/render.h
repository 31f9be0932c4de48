// `muster render`, which fills in a template from the cluster's state (docs/proxies.md).
#pragma once

#include "cli/command.h"

namespace muster::cli {

void add_render_command(CommandTable& table);

}  // namespace muster::cli
