// `muster history` and `muster explain`, and the text of a journal change.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "agent/features/history/change_record.h"
#include "cli/command.h"

namespace muster::cli {

void add_history_commands(CommandTable& table);

// Returns what happened as one escaped phrase, such as "web-5 was drained". A kind of change that
// has no phrase here gets a generic one.
std::string change_description(const history::ChangeRecord& change);
// Returns one row of the history table, with its newline.
std::string change_text(const history::ChangeRecord& change);
// Returns the line for requested changes that the journal no longer retains. `to` is nullopt if the
// journal was replaced, so that their number is not known.
std::string gap_text(std::uint64_t from, std::optional<std::uint64_t> to);

}  // namespace muster::cli
