// Internal queries between musterds. Serf agents rebroadcast them but do not ack, log or deliver
// them (docs/protocol/serf.md section 8.7).
//
// Serf processes a query only if its filters match, so these queries filter on the muster tag. One
// filter matches every musterd. The other matches no real value of the tag: a musterd that knows
// the query by name substitutes a matching value. A musterd therefore rebroadcasts a query that it
// does not know without running hooks for it, so a later version can add one. Pure.
#pragma once

#include <utility>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/core/cluster/tags/tags.h"
#include "swim/base/bytes.h"

namespace muster::cluster {

// Traces the path of a gossip message. See agent/core/cluster/queries/trace.h.
inline constexpr BytesView trace_query = "muster:trace";
// Measures gossip lag. See agent/core/cluster/queries/beacon.h.
inline constexpr BytesView beacon_query = "muster:beacon";
// Tells a member that it is held out. See agent/core/cluster/hold_out/hold_notice.h.
inline constexpr BytesView hold_query = "muster:hold";
// Ends the hold of the member that the payload names.
inline constexpr BytesView release_query = "muster:release";

// These return an entry for QueryRequest::filter_tags.
inline std::pair<Bytes, Bytes> all_musterds_filter() {
    return {Bytes(muster_tag_name), "."};
}
inline std::pair<Bytes, Bytes> known_query_filter() {
    return {Bytes(muster_tag_name), "^-$"};
}

// Returns the tags against which a musterd with tags `own` evaluates the filters of `query`.
inline Tags tags_for_filtering(BytesView query, Tags own) {
    if (query == trace_query || query == beacon_query)
        own[Bytes(muster_tag_name)] = "-";
    return own;
}

}  // namespace muster::cluster
