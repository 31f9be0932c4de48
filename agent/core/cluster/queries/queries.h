// Queries starts queries, collects their responses, and responds to incoming queries
// (docs/protocol/serf.md sections 8 and 9). It coordinates these parts:
// - query_filters: whether a query applies to this node.
// - incoming_queries: the queries that this node may still respond to.
// - outgoing_queries: which responses are accepted.
// - query_tally: which members a query still waits for.
// - query_relays: which members relay a response.
// - key_rounds and conflict_vote: the results of internal queries.
//
// Cluster deduplicates and rebroadcasts incoming queries before they get here. An outgoing query is
// also processed locally, and the local response bypasses the network. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "agent/core/cluster/config.h"
#include "agent/core/cluster/membership/members.h"
#include "agent/core/cluster/messaging.h"
#include "agent/core/cluster/output.h"
#include "agent/core/cluster/queries/conflict_vote.h"
#include "agent/core/cluster/queries/incoming_queries.h"
#include "agent/core/cluster/queries/key_rounds.h"
#include "agent/core/cluster/queries/outgoing_queries.h"
#include "agent/core/cluster/queries/query_filters.h"
#include "agent/core/cluster/queries/query_tally.h"
#include "agent/core/cluster/user_events/event_buffers.h"
#include "agent/core/cluster/wire/query_messages.h"
#include "swim/base/random.h"
#include "swim/base/result.h"

namespace muster::cluster {

// A longer timeout is rejected in an outgoing query and clamped in an incoming one.
inline constexpr Duration max_query_timeout = std::chrono::hours(24);

// Returns gossip_interval * mult * ceil(log10(n + 1)). `n` is the number of alive and leaving
// members, including the local node.
Duration default_query_timeout(Duration gossip_interval, unsigned mult, std::size_t n);

class Queries {
public:
    // `name` is the local node's name.
    Queries(const Config& config, Bytes name, Random random)
        : config_(config),
          name_(std::move(name)),
          random_(random),
          outgoing_(config.max_queries),
          incoming_(config.max_queries) {}

    // ---- outgoing queries; a call that returns an error sends nothing ----

    // Starts a client's query. The request completes immediately in Output::done, with the query's
    // Lamport time. Responses follow in Output::replies.
    Result<void> start(TimePoint now, RequestId request, const QueryRequest& spec,
                       const Members& members, EventBuffers& buffers, Output& out);
    // Starts a cluster-wide key operation. Its result appears in Output::key_reports.
    Result<void> change_keys(TimePoint now, RequestId request, KeyAction action, BytesView key,
                             const Members& members, EventBuffers& buffers, Output& out);
    // Starts a vote on the local name, which `other` also claims. Does nothing if a vote is in
    // progress.
    void start_conflict_vote(TimePoint now, const Endpoint& other, const Members& members,
                             EventBuffers& buffers, Output& out);
    // Reports that the other host in the vote has acked the ping in Output::attempt.
    void conflict_ping_acked();
    // Broadcasts a beacon. `interval` is the time until the next one.
    void send_beacon(TimePoint now, Duration interval, const Members& members,
                     EventBuffers& buffers, Output& out);
    // Broadcasts a release of the held-out member `name`. On success, the message is the last entry
    // of Output::broadcasts.
    Result<void> send_release(TimePoint now, BytesView name, const Members& members,
                              EventBuffers& buffers, Output& out);
    // Handles an ack or a response to an outgoing query.
    void receive_response(TimePoint now, const QueryResponse& response, Output& out);

    // ---- incoming queries ----

    // Handles a query that was not seen before. If its filters match, acks it if requested, and
    // then either responds (internal queries) or delivers it.
    void receive(TimePoint now, const Endpoint& from, const Query& query, const Members& members,
                 Output& out);
    Result<void> respond(TimePoint now, QueryHandle handle, BytesView payload,
                         const Members& members, Output& out);
    // Tells the querier why there is no response. Does nothing if the querier did not ask for that,
    // or if the query is already answered or has expired.
    void decline(TimePoint now, QueryHandle handle, const QueryOutcome& outcome,
                 const Members& members, Output& out);
    void respond_to_key_query(TimePoint now, QueryHandle handle, const KeyResult& result,
                              const Members& members, Output& out);

    // ---- time ----

    void tick(TimePoint now, const Members& members, Output& out);
    TimePoint next_deadline() const;

private:
    Result<void> publish(TimePoint now, Purpose purpose, RequestId request,
                         const QueryRequest& spec, const Members& members, EventBuffers& buffers,
                         Output& out);
    Result<void> validate(const QueryRequest& spec, const EventBuffers& buffers) const;
    bool matches_filters(TimePoint now, const Query& query, BytesView meta, Output& out);
    void receive_internal(TimePoint now, const Query& query, const Querier& querier,
                          const Members& members, Output& out);
    void receive_key_query(TimePoint now, const Query& query, const Querier& querier,
                           KeyAction action, const Members& members, Output& out);
    void respond_to_conflict_query(TimePoint now, const Query& query, const Querier& querier,
                                   const Members& members, Output& out);
    // Sends a response or an ack to the querier. Returns Serf's error text if it was not sent.
    Result<void> send(TimePoint now, const Querier& querier, const QueryResponse& response,
                      const Members& members, Output& out);
    void send_key_response(TimePoint now, const Querier& querier, KeyAction action,
                           const KeyResult& result, const Members& members, Output& out);
    QueryResponse response_to(const Querier& querier, std::uint32_t flags, Payload payload) const;
    void forward_to_client(const OutgoingQuery& query, const QueryResponse& response, Output& out);
    void finish_query(const OutgoingQuery& query, Output& out);
    void finish_conflict_vote(Output& out);

    Config config_;
    Bytes name_;
    Random random_;
    OutgoingQueries outgoing_;
    IncomingQueries incoming_;
    std::map<LamportTime, QueryTally> tallies_;  // of the open queries that want outcomes
    KeyRounds rounds_;
    std::optional<ConflictVote> vote_;
    unsigned lost_votes_ = 0;  // in a row
    FilterBudget filter_budget_;
};

}  // namespace muster::cluster
