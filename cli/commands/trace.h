// The command `trace`.
#pragma once

#include <string>

#include "agent/frontends/api/protocol/trace.h"
#include "cli/command.h"

namespace muster::cli {

void add_trace_commands(CommandTable& table);

// Returns the propagation tree and a summary line.
std::string trace_text(const api::TraceReply& trace);

}  // namespace muster::cli
