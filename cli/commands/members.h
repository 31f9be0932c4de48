// The commands `members`, `join`, `leave`, `force-leave`, `release`, `tags` and `rtt`.
#pragma once

#include <string>

#include "cli/command.h"

namespace muster::cli {

void add_member_commands(CommandTable& table);

// Declares --status, --name, --tag and --exclude-drained.
void declare_member_filter(FlagSet& flags, api::FilterRequest& filter, bool& exclude_drained);

// Warns at a terminal if the agent is not ready. Call before the request whose reply is in doubt.
void warn_if_looking_for_cluster(const Context& context, Client& client);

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
