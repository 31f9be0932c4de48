// Marks are facts that a change carries in addition to its event. They use Change::number, for
// which these kinds have no other use, so a release that does not know a mark ignores it. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "agent/features/history/change.h"

namespace muster::history {

// Marks a Kind::Start as the first since the host has booted. The other hosts may have been down as
// well, so the time of each member that is alive begins again.
void mark_boot(Change& start);
bool follows_boot(const Change& change);

// An agent that does not vote has no quorum events. Instead, it marks the member event after which
// most of the voters are gone, and the one after which most are alive again.
//
// `changes` are the member changes of one input of the node. `live` counts the `voters` that are
// alive after them.
void mark_voter_majority(const std::vector<Bytes>& voters, std::size_t live,
                         std::span<Change> changes);
// Takes the `number` of a member event. Returns nullopt if it has no such mark, and otherwise
// whether most voters are alive after it.
std::optional<bool> voter_majority_in(std::uint64_t number);

}  // namespace muster::history
