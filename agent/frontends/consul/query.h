// Parses the reads of the Consul API, and recognises requests for features that muster lacks. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <tuple>
#include <variant>
#include <vector>

#include "agent/frontends/consul/request.h"
#include "swim/base/time.h"

namespace muster::consul {

enum class Route : std::uint8_t {
    CatalogServices,
    CatalogService,
    CatalogNodes,
    CatalogNode,
    HealthService,
    HealthChecks,
    HealthNode,
    HealthState,
    KeyValue,
    // The remaining routes are about this agent.
    AgentSelf,
    AgentMembers,
    Datacenters,
    Leader,
    Peers,
    // These are about its own instances.
    AgentServices,
    AgentChecks,
    AgentHealthByName,
    AgentHealthById,
};

constexpr bool is_local(Route route) {
    return route >= Route::AgentServices;
}

// Returns true if a route has an index, and so supports blocking queries.
constexpr bool has_index(Route route) {
    return route < Route::AgentSelf;
}

// The part of a query that determines the response's body.
struct Selection {
    Route route = Route::CatalogServices;
    std::string name = {};               // of the service, node or state in the path
    std::vector<std::string> tags = {};  // in lower case
    std::vector<std::pair<std::string, std::string>> node_meta = {};
    bool passing = false;

    bool operator<(const Selection& other) const {
        return std::tie(route, name, tags, node_meta, passing) <
               std::tie(other.route, other.name, other.tags, other.node_meta, other.passing);
    }
};

inline constexpr Duration default_wait = std::chrono::minutes(5);
inline constexpr Duration max_wait = std::chrono::minutes(10);
inline constexpr std::size_t max_filters = 64;  // `tag` and `node-meta` together

struct Query {
    Selection selection = {};
    std::string near = {};    // a node's name, "_agent", or empty
    std::uint64_t index = 0;  // the query blocks while this is the current index
    Duration wait = default_wait;
    bool as_text = false;  // agent/health/service returns only the status
};

// Returns the error for a read or write that needs a feature that muster lacks, or else nullopt.
std::optional<http::Response> refuse_unsupported(const Request& request,
                                                 std::string_view datacenter,
                                                 bool serves_kv = false);
// Returns the query, or the error response.
std::variant<Query, http::Response> parse_query(const Request& request);

}  // namespace muster::consul
