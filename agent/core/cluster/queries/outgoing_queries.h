// OutgoingQueries tracks this agent's open queries and decides which responses to accept
// (docs/protocol/serf.md section 8.4). Queries processes the accepted ones.
//
// A response is matched by Lamport time and must also carry the query's id. Each member can send
// one ack, one response and any outcomes. The number of queries is limited. So is the number of
// responders per query, because an attacker can invent names. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "agent/core/cluster/lamport.h"
#include "agent/core/cluster/wire/query_messages.h"
#include "swim/base/bytes.h"
#include "swim/base/request.h"
#include "swim/base/time.h"

namespace muster::cluster {

// Why a query was started.
enum class Purpose : std::uint8_t { Client, Keys, Conflict, Beacon, Release };

struct OutgoingQuery {
    LamportTime ltime = 0;
    std::uint32_t id = 0;
    Purpose purpose = Purpose::Client;
    RequestId request = 0;  // the client's request, if any
    bool wants_acks = false;
    TimePoint deadline;
    std::size_t members = 0;    // members known at the start; determines the response limit
    std::uint32_t retries = 0;  // this many ids after `id` belong to the query too
};

class OutgoingQueries {
public:
    explicit OutgoingQueries(std::size_t max_size) : max_size_(max_size) {}

    bool full() const { return queries_.size() >= max_size_; }
    // REQUIRES: !full(), and no open query has the same Lamport time.
    void add(const OutgoingQuery& query);
    // Removes a query before its deadline.
    void close(LamportTime ltime);

    enum class Verdict : std::uint8_t {
        Accepted,
        Duplicate,       // normal with relays
        Unknown,         // no query has this time, or it has ended
        Mismatch,        // the query with this time has a different id
        UnrequestedAck,  // the query did not request acks
        TooMany,
    };
    struct Match {
        Verdict verdict = Verdict::Unknown;
        const OutgoingQuery* query = nullptr;  // set if Accepted; valid until the next change
    };
    Match match(TimePoint now, const QueryResponse& response);

    bool contains(LamportTime ltime, std::uint32_t id) const;
    // Removes and returns the queries whose deadline has passed, in order of deadline.
    std::vector<OutgoingQuery> expire(TimePoint now);
    TimePoint next_deadline() const;
    std::size_t size() const { return queries_.size(); }

private:
    using Names = std::set<Bytes, std::less<>>;
    struct Open {
        OutgoingQuery query;
        Names acked;
        Names responded;
        Names declined;
    };

    std::size_t max_size_;
    std::map<LamportTime, Open> queries_;
    std::set<std::pair<TimePoint, LamportTime>> deadlines_;
};

}  // namespace muster::cluster
