#include "agent/core/node/internal_responder.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "agent/core/cluster/queries/internal_queries.h"
#include "agent/core/cluster/queries/trace.h"
#include "agent/core/ring/status.h"

namespace muster {

namespace {

// The maximum size of a query response, excluding this node's name and the payload.
constexpr std::size_t response_overhead = 96;

}  // namespace

void PendingResponses::add(TimePoint now, const cluster::IncomingQuery& query,
                           std::size_t members) {
    if (waiting_.size() < max_pending && query.deadline >= now + std::chrono::milliseconds(1)) {
        const Duration delay = ring::response_delay(query.deadline - now, members, random_);
        waiting_.push_back({now + delay, now, query});
    }
}

std::vector<PendingResponses::Entry> PendingResponses::take_due(TimePoint now) {
    const auto due = std::ranges::stable_partition(waiting_, [now](const Entry& each) {
                         return each.at > now;
                     }).begin();
    std::vector<Entry> taken(std::make_move_iterator(due), std::make_move_iterator(waiting_.end()));
    waiting_.erase(due, waiting_.end());
    std::ranges::stable_sort(taken, {}, &Entry::at);
    return taken;
}

TimePoint PendingResponses::next_deadline() const {
    TimePoint next = never;
    for (const Entry& each : waiting_)
        next = std::min(next, each.at);
    return next;
}

InternalResponder::InternalResponder(std::size_t response_size_limit, const swim::Swim& swim,
                                     cluster::Cluster& cluster, Random random)
    : response_size_limit_(response_size_limit), swim_(swim), cluster_(cluster), pending_(random) {}

void InternalResponder::intercept(TimePoint now, std::vector<cluster::IncomingQuery>& queries) {
    const auto is_internal = [](const cluster::IncomingQuery& query) {
        return query.name == ring::status_query || query.name == cluster::trace_query;
    };
    for (const cluster::IncomingQuery& query : queries) {
        // The node that started a trace has no sender to report.
        const bool began_here = query.name == cluster::trace_query && query.from.is_unspecified();
        if (is_internal(query) && !began_here)
            pending_.add(now, query, cluster_.members().count(cluster::Status::Alive));
    }
    std::erase_if(queries, is_internal);
}

void InternalResponder::tick(TimePoint now, const ring::Rings& rings,
                             cluster::Output& cluster_out) {
    if (now < pending_.next_deadline())
        return;
    for (const PendingResponses::Entry& due : pending_.take_due(now)) {
        const Bytes payload = due.query.name == cluster::trace_query
                                  ? trace_response(now, due)
                                  : ring_response(now, rings, due.query.payload);
        if (auto result = cluster_.respond(now, due.query.handle, payload, cluster_out); !result) {
            cluster_out.notices.push_back(
                {Notice::Level::Debug,
                 fmt::format("response to query {} from {} was not sent: {}", due.query.name,
                             due.query.source, result.error().text)});
        }
    }
}

Bytes InternalResponder::ring_response(TimePoint now, const ring::Rings& rings,
                                       BytesView request) const {
    std::vector<Bytes> held;
    for (const cluster::FlapDamper::HoldOut& hold : cluster_.flap_damper().list(now))
        held.emplace_back(hold.name);
    const std::size_t overhead = response_overhead + swim_.self().name.size();
    return ring::encode_status(
        ring::make_status_response(now, rings, request, std::move(held)),
        response_size_limit_ > overhead ? response_size_limit_ - overhead : 0);
}

// A packet carries only its source address, so the sender's name is looked up by that address.
Bytes InternalResponder::trace_response(TimePoint now, const PendingResponses::Entry& due) const {
    const Endpoint& from = due.query.from;
    const swim::Member* const sender = swim_.table().find_by_address(from, swim_.self().name);
    return cluster::encode_trace(
        {sender != nullptr ? sender->name : from.plain().to_string(), now - due.received});
}

}  // namespace muster
