// Commands about the agent itself: info, doctor, monitor, reload, config and version.
#pragma once

#include <string>

#include "agent/frontends/api/protocol/hooks.h"
#include "agent/frontends/api/protocol/leader.h"
#include "agent/frontends/api/protocol/session.h"
#include "agent/frontends/api/protocol/status.h"
#include "cli/command.h"

namespace muster::cli {

void add_status_commands(CommandTable& table);

// Returns the one-screen summary of `muster info`, followed by the warnings. `leader` and `hooks`
// are the texts of those rows. A row that the agent has no data for is omitted.
std::string info_summary(const api::StatsReply& stats, const std::string& leader,
                         const std::string& hooks);
std::string info_leader(const api::LeaderReply& reply);
std::string info_hooks(const api::HooksReply& reply);
// Returns the sections that `muster info --all` adds.
std::string info_sections(const api::StatsReply& stats);

// These return one line of `muster monitor`, with its newline.
std::string log_text(const api::LogLine& record);
std::string log_json(const api::LogLine& record);

}  // namespace muster::cli
