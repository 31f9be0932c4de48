// Queries between musterds that no agent of Serf takes part in: it passes them on as all queries,
// and neither acks, logs nor tells them (docs/protocol/serf.md section 8.7).
//
// Serf does all that only once a query's filters match. So these carry a filter on the mark of
// muster. One that every mark matches is for all musterds. One that no mark matches is for those
// that know the query by its name: for it they have the mark that matches. So an earlier release
// passes on what it has never heard of, and runs no hooks for it. Pure.
#pragma once

#include <utility>

#include "agent/cluster/muster_tag.h"
#include "agent/cluster/tags.h"
#include "swim/base/bytes.h"

namespace muster::cluster {

// Which way a message takes: agent/cluster/trace.h.
inline constexpr BytesView trace_query = "muster:trace";
// How far behind an agent is: agent/cluster/beacon.h.
inline constexpr BytesView beacon_query = "muster:beacon";

// For a query's filter_tags.
inline std::pair<Bytes, Bytes> for_musterds() {
    return {Bytes(mark_tag), "."};
}
inline std::pair<Bytes, Bytes> for_who_knows_it() {
    return {Bytes(mark_tag), "^-$"};
}

// The tags by which a musterd with these judges the filters of a query.
inline Tags tags_for(BytesView query, Tags own) {
    if (query == trace_query || query == beacon_query) {
        own[Bytes(mark_tag)] = "-";
    }
    return own;
}

}  // namespace muster::cluster
