#include "agent/core/cluster/queries/queries.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <string>

#include "agent/core/cluster/queries/internal_queries.h"
#include "agent/core/cluster/queries/query_relays.h"
#include "agent/core/cluster/tags/tags.h"
#include "agent/core/cluster/wire/internal_messages.h"

namespace muster::cluster {

namespace {

Payload none_if_empty(BytesView bytes) {
    return bytes.empty() ? Payload() : Payload(bytes);
}

std::vector<Bytes> names_alive(const Members& members) {
    std::vector<Bytes> names;
    for (const auto& [name, member] : members.table())
        if (member.status == Status::Alive)
            names.push_back(name);
    return names;
}

}  // namespace

Duration default_query_timeout(Duration gossip_interval, unsigned mult, std::size_t n) {
    const double scale = std::ceil(std::log10(static_cast<double>(n + 1)));
    return gossip_interval * mult * static_cast<Duration::rep>(scale);
}

// ---- starting queries ----

Result<void> Queries::start(TimePoint now, RequestId request, const QueryRequest& spec,
                            const Members& members, EventBuffers& buffers, Output& out) {
    return publish(now, Purpose::Client, request, spec, members, buffers, out);
}

Result<void> Queries::change_keys(TimePoint now, RequestId request, KeyAction action, BytesView key,
                                  const Members& members, EventBuffers& buffers, Output& out) {
    if (auto result = validate_key(action, key); !result)
        return result;
    QueryRequest spec;
    spec.name = query_name(action);
    encode_key_request(key, spec.payload);
    return publish(now, Purpose::Keys, request, spec, members, buffers, out);
}

void Queries::start_conflict_vote(TimePoint now, const Endpoint& other, const Members& members,
                                  EventBuffers& buffers, Output& out) {
    const Member* self = members.find(name_);
    if (vote_ || self == nullptr)
        return;
    vote_.emplace();
    vote_->ours = self->endpoint;
    vote_->other = other;
    QueryRequest spec;
    spec.name = conflict_query;
    spec.payload = name_;
    if (auto result = publish(now, Purpose::Conflict, 0, spec, members, buffers, out); !result) {
        vote_.reset();
        out.notices.push_back(
            {Notice::Level::Warning, "name conflict query failed: " + result.error().text});
        return;
    }
    out.attempt = ReconnectAttempt{name_, other};
}

void Queries::conflict_ping_acked() {
    if (vote_)
        vote_->other_acked = true;
}

// A beacon that cannot be sent is skipped, because another follows after the interval.
void Queries::send_beacon(TimePoint now, Duration interval, const Members& members,
                          EventBuffers& buffers, Output& out) {
    QueryRequest spec;
    spec.name = beacon_query;
    spec.filter_tags = {known_query_filter()};
    spec.timeout = interval;
    (void)publish(now, Purpose::Beacon, 0, spec, members, buffers, out);
}

Result<void> Queries::send_release(TimePoint now, BytesView name, const Members& members,
                                   EventBuffers& buffers, Output& out) {
    QueryRequest spec;
    spec.name = release_query;
    spec.payload = name;
    spec.filter_tags = {known_query_filter()};
    return publish(now, Purpose::Release, 0, spec, members, buffers, out);
}

Result<void> Queries::validate(const QueryRequest& spec, const EventBuffers& buffers) const {
    if (outgoing_.full()) {
        return Error{"cannot send the query: this agent has reached its limit of " +
                     std::to_string(config_.max_queries) + " open queries (see max_queries)"};
    }
    if (buffers.query_time() == max_lamport_time)
        return Error{"cannot send the query: the cluster's query clock has reached its maximum"};
    if (spec.timeout < Duration::zero() || spec.timeout > max_query_timeout)
        return Error{"query timeout must be between 0 and 24 hours"};
    return {};
}

Result<void> Queries::publish(TimePoint now, Purpose purpose, RequestId request,
                              const QueryRequest& spec, const Members& members,
                              EventBuffers& buffers, Output& out) {
    if (auto result = validate(spec, buffers); !result)
        return result;
    const Member* self = members.find(name_);
    const Result<std::vector<Bytes>> filters = encode_filters(spec);
    if (self == nullptr || !filters) {
        return self == nullptr ? Error{"cannot send the query: this agent has not started yet"}
                               : filters.error();
    }
    const std::size_t on_wire = members.count(Status::Alive) + members.count(Status::Leaving);
    Query query;
    query.ip = self->endpoint.ip();
    query.port = self->endpoint.port();
    query.filters.assign_range(*filters);
    query.flags = (spec.wants_acks ? query_wants_ack : 0) |
                  (spec.wants_outcomes ? query_wants_outcome | query_wants_progress : 0) |
                  (spec.wants_all_hooks ? query_wants_all_hooks : 0);
    query.id = static_cast<std::uint32_t>(random_.next() >> 33U);
    query.ltime = buffers.query_time();
    query.name = spec.name;
    query.payload = none_if_empty(spec.payload);
    query.relay_factor = spec.relay_factor;
    query.source = name_;
    query.timeout =
        spec.timeout > Duration::zero()
            ? spec.timeout
            : default_query_timeout(config_.gossip_interval, config_.query_timeout_mult, on_wire);
    Broadcast broadcast{Tier::Query, no_broadcast, {}};
    // A trace is meant to show the path of gossip.
    broadcast.is_urgent = purpose == Purpose::Client && spec.name != trace_query;
    encode(query, broadcast.message);
    if (broadcast.message.size() > config_.query_size_limit) {
        return Error{"query exceeds limit of " + std::to_string(config_.query_size_limit) +
                     " bytes"};
    }
    outgoing_.add({query.ltime, query.id, purpose, request, spec.wants_acks, now + query.timeout,
                   members.table().size(), purpose == Purpose::Keys ? max_key_retries : 0});
    if (purpose == Purpose::Keys) {
        rounds_.add(query.ltime, request, names_alive(members));
        rounds_.schedule_retries(now, query);
    }
    if (spec.wants_outcomes)
        tallies_.try_emplace(query.ltime, spec, members);
    if (purpose == Purpose::Client) {
        RequestDone done;
        done.request = request;
        done.ltime = query.ltime;
        out.done.push_back(std::move(done));
    }
    buffers.receive(query);
    receive(now, Endpoint(), query, members, out);
    out.broadcasts.push_back(std::move(broadcast));
    return {};
}

// ---- collecting responses ----

void Queries::receive_response(TimePoint now, const QueryResponse& response, Output& out) {
    using Why = OutgoingQueries::Verdict;
    const auto [verdict, query] = outgoing_.match(now, response);
    if (verdict == Why::Duplicate || verdict == Why::UnrequestedAck)
        return;
    if ((response.flags & response_is_outcome) != 0 && !tallies_.contains(response.ltime))
        return;
    if (verdict != Why::Accepted) {
        const char* why = verdict == Why::Unknown    ? "the query is unknown or closed"
                          : verdict == Why::Mismatch ? "the query id does not match"
                                                     : "the query has too many responses";
        out.notices.push_back(
            {Notice::Level::Debug,
             fmt::format("query response from {} was dropped: {}", response.from, why)});
        return;
    }
    const BytesView payload = response.payload.value_or(BytesView());
    switch (query->purpose) {
        case Purpose::Client:
            return forward_to_client(*query, response, out);
        case Purpose::Keys:
            if (rounds_.add_response(response.ltime, response.from, payload)) {
                outgoing_.close(response.ltime);
                out.key_reports.push_back(rounds_.finish(response.ltime));
            }
            return;
        case Purpose::Conflict:
            vote_->add_response(payload);
            return;
        case Purpose::Beacon:
        case Purpose::Release:
            return;
    }
}

void Queries::forward_to_client(const OutgoingQuery& query, const QueryResponse& response,
                                Output& out) {
    if ((response.flags & response_is_ack) != 0) {
        out.replies.push_back({query.request, QueryReply::Kind::Ack, Bytes(response.from), {}});
    } else if ((response.flags & response_is_outcome) == 0) {
        out.replies.push_back({query.request, QueryReply::Kind::Response, Bytes(response.from),
                               Bytes(response.payload.value_or(BytesView()))});
    }
    const auto tally = tallies_.find(query.ltime);
    if (tally == tallies_.end())
        return;
    tally->second.add(response);
    if (tally->second.is_complete()) {
        finish_query(query, out);
        outgoing_.close(query.ltime);
    }
}

void Queries::tick(TimePoint now, const Members& members, Output& out) {
    incoming_.expire(now);
    for (const OutgoingQuery& query : outgoing_.expire(now))
        finish_query(query, out);
    rounds_.tick(now, members, out);
}

TimePoint Queries::next_deadline() const {
    return std::min(
        {outgoing_.next_deadline(), incoming_.next_deadline(), rounds_.next_deadline()});
}

void Queries::finish_query(const OutgoingQuery& query, Output& out) {
    switch (query.purpose) {
        case Purpose::Client:
            out.replies.push_back({query.request, QueryReply::Kind::Done, {}, {}});
            if (const auto tally = tallies_.extract(query.ltime))
                out.replies.back().unanswered = tally.mapped().unanswered();
            return;
        case Purpose::Keys:
            out.key_reports.push_back(rounds_.finish(query.ltime));
            return;
        case Purpose::Conflict:
            finish_conflict_vote(out);
            return;
        case Purpose::Beacon:
        case Purpose::Release:
            return;
    }
}

void Queries::finish_conflict_vote(Output& out) {
    const ConflictVote vote = *std::exchange(vote_, std::nullopt);
    const std::string claim =
        fmt::format("name conflict: {} claims the name {}, which this agent uses at {}",
                    vote.other.to_string(), name_, vote.ours.to_string());
    const std::string count = fmt::format("{} of {} responding members voted for this agent",
                                          vote.matching, vote.responses);
    lost_votes_ = vote.lost() ? lost_votes_ + 1 : 0;
    if (vote.lost() && !vote.other_acked && lost_votes_ < max_lost_votes) {
        out.notices.push_back(
            {Notice::Level::Warning,
             claim +
                 ": that host does not respond, so this agent waits for it to be declared failed"});
        return;
    }
    if (vote.lost()) {
        out.name_lost = true;
        out.notices.push_back({Notice::Level::Error,
                               fmt::format("{}: only {}, so it exits without leaving; restart it "
                                           "with a unique name (--node, or a new invitation)",
                                           claim, count)});
        return;
    }
    out.notices.push_back({Notice::Level::Warning,
                           fmt::format("{}: {}, so the name is kept; if the other host is running, "
                                       "give it a unique name (--node, or a new invitation)",
                                       claim, vote.responses > 0 ? count : "no member voted")});
}

// ---- incoming queries ----

namespace {

constexpr BytesView internal_prefix = "_serf_";
constexpr BytesView ping_query = "_serf_ping";

// Caps the relay factor of an incoming query. Every member responds, so a large factor would
// amplify traffic.
constexpr std::uint8_t max_relays = 5;

TimePoint deadline_of(TimePoint now, const Query& query) {
    return now + std::clamp(query.timeout, Duration::zero(), max_query_timeout);
}

std::string limit_text(const char* what, std::size_t limit) {
    return fmt::format("{} exceeds limit of {} bytes", what, limit);
}

}  // namespace

// A query without a valid return address is dropped. A well-behaved agent never sends one.
void Queries::receive(TimePoint now, const Endpoint& from, const Query& query,
                      const Members& members, Output& out) {
    const Member* self = members.find(name_);
    const auto endpoint = Endpoint::from_bytes(query.ip, query.port);
    if (self == nullptr || !endpoint || endpoint->port() == 0 || query.name == beacon_query ||
        !matches_filters(now, query, self->meta, out)) {
        return;
    }
    const bool is_local = query.source == name_ && outgoing_.contains(query.ltime, query.id);
    const Querier querier{is_local,
                          *endpoint,
                          Bytes(query.source),
                          query.ltime,
                          query.id,
                          std::min(query.relay_factor, max_relays),
                          (query.flags & query_wants_outcome) != 0,
                          (query.flags & query_wants_progress) != 0};
    if ((query.flags & query_wants_ack) != 0) {
        std::ignore =
            send(now, querier, response_to(querier, response_is_ack, std::nullopt), members, out);
    }
    if (query.name.starts_with(internal_prefix))
        return receive_internal(now, query, querier, members, out);
    const TimePoint deadline = deadline_of(now, query);
    const QueryHandle handle =
        incoming_.add({querier, deadline, std::nullopt, /*responded=*/false});
    out.queries.push_back({handle, query.ltime, Bytes(query.name),
                           Bytes(query.payload.value_or(BytesView())), querier.name, deadline, from,
                           (query.flags & query_wants_all_hooks) != 0});
}

bool Queries::matches_filters(TimePoint now, const Query& query, BytesView meta, Output& out) {
    if (query.filters.empty())
        return true;
    Result<bool> match = Error{"too many recent queries had long tag filters"};
    if (filter_budget_.has_remaining(now)) {
        std::uint64_t cost = 0;
        match = filters_match(query.filters, name_,
                              tags_for_filtering(query.name, decode_tags(meta)), cost);
        filter_budget_.spend(now, cost);
    }
    if (match)
        return *match;
    out.rejected.push_back({swim::RejectReason::Filter, match.error().text});
    out.notices.push_back(
        {Notice::Level::Warning, fmt::format("query {} from {} was ignored: {}", query.name,
                                             query.source, match.error().text)});
    return false;
}

void Queries::receive_internal(TimePoint now, const Query& query, const Querier& querier,
                               const Members& members, Output& out) {
    if (query.name == ping_query)
        return;
    if (query.name == conflict_query)
        return respond_to_conflict_query(now, query, querier, members, out);
    if (const auto action = key_action(query.name))
        return receive_key_query(now, query, querier, *action, members, out);
    out.notices.push_back(
        {Notice::Level::Debug, fmt::format("query {} from {} was ignored: unknown internal query",
                                           query.name, querier.name)});
}

// A node does not vote on its own name.
void Queries::respond_to_conflict_query(TimePoint now, const Query& query, const Querier& querier,
                                        const Members& members, Output& out) {
    const BytesView name = query.payload.value_or(BytesView());
    if (name == name_)
        return;
    std::optional<MemberRecord> record;
    if (const Member* member = members.find(name)) {
        record = MemberRecord{member->endpoint.ip(), member->endpoint.port(),   name,
                              member->status,        decode_tags(member->meta), member->versions};
    }
    Bytes payload;
    encode_conflict_response(record, payload);
    if (auto result = send(now, querier, response_to(querier, 0, payload), members, out); !result) {
        out.notices.push_back(
            {Notice::Level::Debug,
             fmt::format("response to the name conflict query for {} was not sent: {}", name,
                         result.error().text)});
    }
}

void Queries::receive_key_query(TimePoint now, const Query& query, const Querier& querier,
                                KeyAction action, const Members& members, Output& out) {
    Bytes key;
    if (action != KeyAction::List) {
        const auto request = decode_key_request(query.payload.value_or(BytesView()));
        if (!request) {
            return send_key_response(now, querier, action, {false, request.error().text, {}},
                                     members, out);
        }
        key = *request;
    }
    const QueryHandle handle =
        incoming_.add({querier, deadline_of(now, query), action, /*responded=*/false});
    out.key_requests.push_back({handle, action, std::move(key)});
}

void Queries::respond_to_key_query(TimePoint now, QueryHandle handle, const KeyResult& result,
                                   const Members& members, Output& out) {
    IncomingQueryState* query = incoming_.find(handle);
    if (query == nullptr || !query->key_action || query->responded || now >= query->deadline)
        return;
    query->responded = true;
    send_key_response(now, query->querier, *query->key_action, result, members, out);
}

void Queries::send_key_response(TimePoint now, const Querier& querier, KeyAction action,
                                const KeyResult& result, const Members& members, Output& out) {
    const std::size_t limit = config_.query_response_size_limit;
    const auto fits = [&](BytesView payload) {
        Bytes message;
        encode(response_to(querier, 0, payload), message);
        return message.size() <= limit;
    };
    const Bytes payload = fit_key_response(result, action == KeyAction::List, limit, fits);
    if (auto outcome = send(now, querier, response_to(querier, 0, payload), members, out);
        !outcome) {
        out.notices.push_back(
            {Notice::Level::Warning, fmt::format("key query response to {} was not sent: {}",
                                                 querier.name, outcome.error().text)});
    }
}

Result<void> Queries::respond(TimePoint now, QueryHandle handle, BytesView payload,
                              const Members& members, Output& out) {
    IncomingQueryState* query = incoming_.find(handle);
    if (query == nullptr || query->key_action || now >= query->deadline)
        return Error{"response is past the deadline", ErrorCode::PastDeadline};
    if (query->responded)
        return Error{"response already sent"};
    Result<void> result =
        send(now, query->querier, response_to(query->querier, 0, payload), members, out);
    query->responded = result.has_value();
    return result;
}

void Queries::decline(TimePoint now, QueryHandle handle, const QueryOutcome& outcome,
                      const Members& members, Output& out) {
    const IncomingQueryState* query = incoming_.find(handle);
    if (query == nullptr || !query->querier.wants_outcome || query->responded ||
        now >= query->deadline || (outcome.is_running && !query->querier.wants_progress)) {
        return;
    }
    const auto send_outcome = [&](const QueryOutcome& sent) {
        return send(now, query->querier,
                    response_to(query->querier, response_is_outcome, encode_outcome(sent)), members,
                    out);
    };
    // A low query_response_size_limit may leave no room for the detail.
    if (!send_outcome(outcome))
        (void)send_outcome({outcome.kind, {}, outcome.is_final});
}

QueryResponse Queries::response_to(const Querier& querier, std::uint32_t flags,
                                   Payload payload) const {
    return {flags, name_, querier.id, querier.ltime, payload};
}

// If only the relayed copies are too large, this logs a warning and succeeds. Serf returns an error
// in that case, although it has sent the direct response.
Result<void> Queries::send(TimePoint now, const Querier& querier, const QueryResponse& response,
                           const Members& members, Output& out) {
    const std::size_t limit = config_.query_response_size_limit;
    Bytes message;
    encode(response, message);
    if (message.size() > limit)
        return Error{limit_text("response", limit)};
    if (querier.is_local) {
        receive_response(now, response, out);
        return {};
    }
    const auto relays = choose_relays(members, name_, querier.relay_factor, random_);
    Bytes relayed;
    if (!relays.empty()) {
        encode(Relay{querier.endpoint.ip(), querier.endpoint.port(), querier.name, message},
               relayed);
    }
    out.directs.push_back({querier.endpoint, std::move(message)});
    if (relayed.size() > limit) {
        out.notices.push_back({Notice::Level::Warning,
                               fmt::format("query response to {} was sent but not relayed: {}",
                                           querier.name, limit_text("relayed response", limit))});
        return {};
    }
    for (const Endpoint& relay : relays)
        out.directs.push_back({relay, relayed});
    return {};
}

}  // namespace muster::cluster
