// IncomingQueries tracks the queries that this agent may still respond to (docs/protocol/serf.md
// section 8.4). Each query allows one response, before its deadline.
//
// When the table is full, it evicts the query with the latest deadline. A flood of queries with
// long timeouts therefore evicts its own entries. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "agent/core/cluster/lamport.h"
#include "agent/core/cluster/messaging.h"
#include "swim/base/bytes.h"
#include "swim/base/endpoint.h"
#include "swim/base/time.h"

namespace muster::cluster {

// The destination of a response.
struct Querier {
    bool is_local = false;  // the query is local, so the response bypasses the network
    Endpoint endpoint;
    Bytes name;  // empty from old Serf releases
    LamportTime ltime = 0;
    std::uint32_t id = 0;
    std::uint8_t relay_factor = 0;
    bool wants_outcome = false;
    bool wants_progress = false;
};

struct IncomingQueryState {
    Querier querier;
    TimePoint deadline;
    std::optional<KeyAction> key_action;  // set for a key query, which gets a KeyResult
    bool responded = false;
};

class IncomingQueries {
public:
    explicit IncomingQueries(std::size_t max_size) : max_size_(max_size) {}

    QueryHandle add(IncomingQueryState query);
    // Returns null if the handle is unknown, expired or evicted.
    IncomingQueryState* find(QueryHandle handle);
    // Removes the queries whose deadline has passed.
    void expire(TimePoint now);
    TimePoint next_deadline() const;
    std::size_t size() const { return queries_.size(); }

private:
    std::size_t max_size_;
    QueryHandle last_ = 0;
    std::map<QueryHandle, IncomingQueryState> queries_;
    std::set<std::pair<TimePoint, QueryHandle>> deadlines_;
};

}  // namespace muster::cluster
