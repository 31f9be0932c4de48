// Every musterd sets the reserved tag `muster`, which distinguishes it from a Serf agent. The
// values are:
//
//     1                 a plain musterd
//     1v..c..n..p..     an election candidate (agent/core/election/gossip_hints.h)
//     either, then d    the member is drained
//
// Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "agent/core/cluster/tags/tags.h"
#include "swim/base/bytes.h"

namespace muster::cluster {

inline constexpr BytesView muster_tag_name = "muster";
// The value for an agent that is not an election candidate.
inline constexpr BytesView plain_muster_tag = "1";
// The tag with the election.priority of an agent that is not a candidate. It is not a part of the
// muster tag, because a member with an unknown value there is ineligible.
inline constexpr BytesView priority_tag_name = "muster.priority";

// Returns the tag's value. `base_value` is plain_muster_tag or the result of election::encode().
Bytes muster_tag_value(BytesView base_value, bool drained);

// Returns the local node's metadata: `tags` plus the muster tag. Returns the error of encode_tags()
// if the metadata would be too large when drained, so that draining can never fail.
Result<Bytes> encode_local_meta(const Tags& tags, BytesView base_value, bool drained);

// Returns true if a member with these tags is a musterd, even of an unknown version.
bool has_muster_tag(const Tags& tags);
// Returns true if a member with these tags was started as a voter.
bool is_candidate(const Tags& tags);
// Returns true if a member with these tags is drained (`muster drain`). A Serf agent never is.
bool is_drained(const Tags& tags);
// Returns the value of the priority tag, or nullopt if it is missing or invalid.
std::optional<std::uint8_t> announced_priority(const Tags& tags);

}  // namespace muster::cluster
