// The entry point of `muster`, without the process: arguments in, exit code out.
#pragma once

#include <string>
#include <vector>

#include "agent/frontends/api/protocol/socket_path.h"
#include "cli/command.h"

namespace muster::cli {

CommandTable all_commands();

ExitStatus run(const std::vector<std::string>& arguments, const api::SocketEnvironment& environment,
               Terminal& terminal);

}  // namespace muster::cli
