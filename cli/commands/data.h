// `muster data`, which publishes this member's keys and reads those of all members.
#pragma once

#include "agent/frontends/api/protocol/data.h"
#include "cli/command.h"

namespace muster::cli {

void add_data_commands(CommandTable& table);

// Names the members whose copies are stale. Returns true if there are any.
bool warn_of_stale_data(const Context& context, const api::DataReply& reply);

// Replaces a value of "-" with standard input.
Result<void> read_value_argument(const Context& context, Bytes& value);
// Returns the start of a value's first line.
std::string data_preview(BytesView value);
// Keeps a value's lines and tabs, but escapes what could control a terminal.
std::string data_for_terminal(BytesView value);

}  // namespace muster::cli
