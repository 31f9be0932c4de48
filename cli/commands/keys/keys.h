// The command `keys`. add_key_commands() also adds `keygen`.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "cli/command.h"
#include "cli/commands/keys/rotation_plan.h"

namespace muster::cli {

void add_key_commands(CommandTable& table);

// These show the keys themselves. A client that may list the keys may also see them.
std::string keys_text(const api::KeysReply& reply);
std::string keys_json(const api::KeysReply& reply);

// These show each member's primary key by its fingerprint only.
std::string key_status_text(std::span<const MemberKeys> members);
std::string key_status_json(std::span<const MemberKeys> members);
// Returns whether all required members have the same primary key, or nullopt if the agent is Serf's
// and cannot report that.
std::optional<bool> keys_agree(std::span<const MemberKeys> members);

}  // namespace muster::cli
