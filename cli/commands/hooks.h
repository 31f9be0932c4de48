// `muster hooks`, which inspects, tests and repairs hooks.
#pragma once

#include <string>
#include <vector>

#include "agent/frontends/api/protocol/hooks.h"
#include "cli/command.h"

namespace muster::cli {

void add_hook_commands(CommandTable& table);

// These return the tables of `hooks list` and `hooks status`, and the JSON lines of both.
std::string hooks_text(const std::vector<api::HookInfo>& hooks);
std::string hooks_status_text(const std::vector<api::HookInfo>& hooks);
std::string hooks_json(const std::vector<api::HookInfo>& hooks);

// Returns a table that includes the last line of each dead letter's output.
std::string dead_letters_text(const std::vector<api::DeadLetterInfo>& letters);

// Returns the hook's output, with control characters escaped.
std::string hook_test_text(const api::HookTestReply& test);

}  // namespace muster::cli
