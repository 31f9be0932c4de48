// The rules of `muster doctor` that concern the host list. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agent/features/diagnostics/report.h"
#include "agent/frontends/api/protocol/hosts.h"

namespace muster::diagnostics {

struct HostFacts {
    api::HostsReply hosts = {};
    bool is_alone = false;
    std::optional<Endpoint> unlisted_at = {};  // a peer whose list does not include this host
    std::string store_error = {};
};

// Returns the live members that were never invited.
std::vector<Bytes> unlisted_members(const api::HostsReply& reply);
// Returns the listed hosts that are known to have missed a key change.
std::vector<Bytes> hosts_without_key(const api::HostsReply& reply);
std::string host_names(const std::vector<Bytes>& names);

void diagnose(const HostFacts& facts, Report& out);

}  // namespace muster::diagnostics
