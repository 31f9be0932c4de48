// Renders the help of `muster` from the command table. cli/completions.sh parses this layout.
#pragma once

#include <string>
#include <string_view>

#include "cli/command.h"

namespace muster::cli {

// Returns the common commands, in at most 23 lines.
std::string short_help(const CommandTable& table, const FlagSet& global_flags);

// Returns the help of `command`, or the list of all commands if `command` is empty.
std::string help_text(const CommandTable& table, const FlagSet& global_flags,
                      std::string_view command);

}  // namespace muster::cli
