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

#include "agent/cluster/lamport.h"
#include "agent/cluster/messaging.h"
#include "swim/base/bytes.h"
#include "swim/base/endpoint.h"
#include "swim/base/time.h"

namespace muster::cluster {

// The destination of a response.
struct Asker {
    bool ours = false;  // the query is local, so the response bypasses the network
    Endpoint endpoint;
    Bytes name;  // empty from old Serf releases
    LamportTime ltime = 0;
    std::uint32_t id = 0;
    std::uint8_t relay_factor = 0;
};

struct HeardQueryState {
    Asker asker;
    TimePoint deadline;
    std::optional<KeyAction> key_action;  // set for a key query, which gets a KeyResult
    bool answered = false;
};

class HeardQueries {
public:
    explicit HeardQueries(std::size_t most) : most_(most) {}

    QueryHandle add(HeardQueryState query);
    // Returns null if the handle is unknown, expired or evicted.
    HeardQueryState* find(QueryHandle handle);
    // Removes the queries whose deadline has passed.
    void expire(TimePoint now);
    TimePoint next_deadline() const;
    std::size_t size() const { return queries_.size(); }

private:
    std::size_t most_;
    QueryHandle last_ = 0;
    std::map<QueryHandle, HeardQueryState> queries_;
    std::set<std::pair<TimePoint, QueryHandle>> agenda_;
};

}  // namespace muster::cluster
