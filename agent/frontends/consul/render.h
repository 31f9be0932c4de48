// Writes the JSON bodies of the Consul API's catalog and health routes. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "agent/frontends/api/protocol/members.h"
#include "agent/frontends/consul/catalog.h"

namespace muster::consul {

// Estimated round trips, by node. Lists are sorted by them, and nodes without one come last.
using Distances = std::map<Bytes, Duration>;
// Returns the distances from the node `near`, which itself comes first.
Distances distances_from(BytesView near, const api::CoordinatesReply& coordinates);

// REQUIRES: has_index(selection.route)
std::string render_catalog(const Catalog& catalog, const Selection& selection,
                           std::string_view datacenter, const Distances& distances = {});

}  // namespace muster::consul
