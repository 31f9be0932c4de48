// A voter that `muster voters recover` has left out can elect a second leader if it starts with its
// votes. Nothing records who was left out, so the advice to start an absent host carries a warning
// if the host may be such a voter. Pure.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/platform/format/escape.h"
#include "swim/base/lists.h"

namespace muster::api {

// Returns true if the cluster has voters, and the host is a candidate that is not one of them.
// `tags` is null if the host is not in the member list, and it may then have been a candidate.
template <class Voter>
bool may_be_old_voter(BytesView name, const cluster::Tags* tags, const std::vector<Voter>& voters) {
    const auto is_host = [name](const Voter& voter) { return voter.name == name; };
    return !voters.empty() && std::ranges::none_of(voters, is_host) &&
           (tags == nullptr || cluster::is_candidate(*tags));
}

// Returns the end of a remedy that says to start these hosts, or an empty string if there are none.
inline std::string old_voter_warning(const std::vector<Bytes>& names) {
    constexpr std::size_t max_named = 10;
    if (names.empty())
        return "";
    return std::string(names.size() == 1 ? "; if " : "; if one of ") +
           join_first(names, max_named, [](const Bytes& name) { return name; }) +
           " was a voter before a recovery, erase its votes before it starts (see \"Add voters "
           "after a recovery\" in docs/maintain.md)";
}

}  // namespace muster::api
