// How commands treat a list of instances that lacks some members' data (docs/services.md). Pure.
#pragma once

#include <algorithm>
#include <string>

#include "agent/frontends/api/protocol/services.h"
#include "cli/table.h"

namespace muster::cli {

// REQUIRES: the list is incomplete.
inline std::string incomplete_warning(const api::ServicesReply& reply) {
    const std::size_t named = std::min<std::size_t>(reply.incomplete.size(), 5);
    return "warning: the list may be incomplete, because the agent lacks the data of " +
           name_list({reply.incomplete.data(), named}) +
           (named < reply.incomplete.size() ? " and others" : "") + " (see `muster doctor`)";
}

// Returns true if the list must not replace an existing file, because it is incomplete and either
// has no healthy instance or is likely to be complete soon.
inline bool is_too_incomplete_to_write(const api::ServicesReply& reply) {
    const auto is_healthy = [](const api::InstanceInfo& each) { return each.healthy; };
    return !reply.incomplete.empty() &&
           (reply.loading || std::ranges::none_of(reply.instances, is_healthy));
}

}  // namespace muster::cli
