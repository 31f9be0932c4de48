// What musterds ask each other, and no program is asked: which rings an agent uses, and from whom
// it had a message.
#include <algorithm>
#include <utility>

#include "agent/cluster/internal_queries.h"
#include "agent/cluster/trace.h"
#include "agent/node/node_parts.h"
#include "agent/ring/status.h"

namespace muster {

namespace {

// What an answer's message has beside our name and the payload: keys, heads and numbers at their
// longest.
constexpr std::size_t response_frame = 96;

}  // namespace

void Node::Parts::keep_questions(TimePoint now) {
    const auto is_ours = [](const cluster::HeardQuery& query) {
        return query.name == ring::status_query || query.name == cluster::trace_query;
    };
    for (const cluster::HeardQuery& query : up.queries) {
        // Where a message began, it came from nobody.
        const bool began_here = query.name == cluster::trace_query && query.from.is_unspecified();
        if (is_ours(query) && !began_here) {
            owed.add(now, query, cluster.members().count(cluster::Status::Alive));
        }
    }
    std::erase_if(up.queries, is_ours);
}

void Node::Parts::answer_questions(TimePoint now) {
    if (now < owed.next_deadline()) {
        return;
    }
    for (const OwedAnswers::Due& due : owed.take(now)) {
        const Bytes payload = due.query.name == cluster::trace_query
                                  ? trace_answer(now, due)
                                  : ring_answer(now, due.query.payload);
        if (const auto refused = cluster.respond(now, due.query.handle, payload, up)) {
            up.notices.push_back({Notice::Level::Debug, "the question " + due.query.name + " of " +
                                                            due.query.source +
                                                            " was not answered: " + refused->text});
        }
    }
}

Bytes Node::Parts::ring_answer(TimePoint now, BytesView asked) const {
    std::vector<Bytes> held;
    for (const cluster::Holds::Hold& hold : cluster.holds().list(now)) {
        held.emplace_back(hold.name);
    }
    const std::size_t frame = response_frame + config.swim.name.size();
    const std::size_t most = config.cluster.query_response_size_limit;
    return ring::encode_status(ring::answer_status(now, *rings, asked, std::move(held)),
                               most > frame ? most - frame : 0);
}

// A packet shows only where it came from.
Bytes Node::Parts::trace_answer(TimePoint now, const OwedAnswers::Due& due) const {
    const Endpoint& from = due.query.from;
    const swim::Member* const giver = swim.table().resident(from, config.swim.name);
    return cluster::encode_trace(
        {giver != nullptr ? giver->name : from.plain().to_string(), now - due.heard});
}

}  // namespace muster
