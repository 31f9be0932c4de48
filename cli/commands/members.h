// The commands `members`, `join`, `leave`, `force-leave`, `release`, `tags` and `rtt`.
#pragma once

#include <string>
#include <string_view>

#include "cli/command.h"

namespace muster::cli {

void add_member_commands(CommandTable& table);

// Returns true for a status that a member can be shown with. "none" stands for an unknown member.
bool is_member_status(std::string_view word);

// Returns a table sorted by name. Scripts and shell completion rely on its header line and on the
// name being the first column.
std::string members_text(const api::MembersReply& reply, bool detailed);
std::string join_text(const api::JoinReply& reply);
std::string own_tags_text(const api::TagsReply& reply);

struct RttEstimate {
    Bytes a;
    Bytes b;
    Duration rtt;

    api::Fields fields() { return {{"", "a", a}, {"", "b", b}, {"", "rtt_ms", rtt}}; }
};
std::string rtt_text(const RttEstimate& estimate);

}  // namespace muster::cli
