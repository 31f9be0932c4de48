// Implements client::Responder. It streams queries, and responds on the same connection.
#include <utility>

#include "agent/client/session.h"
#include "agent/frontends/api/protocol/errors.h"
#include "agent/frontends/api/protocol/messaging.h"
#include "agent/frontends/api/protocol/session.h"
#include "agent/platform/format/input.h"
#include "swim/base/lists.h"

namespace muster::client {

namespace {

// The end of Serf's message, which musterd also sends.
constexpr std::string_view past_deadline = "response is past the deadline";

struct QueryRecord {
    Bytes event = {};  // "query", or "lost" for a count of dropped queries
    std::uint64_t id = 0;
    Bytes name = {};
    Bytes payload = {};
    Bytes source = {};
    std::int64_t deadline_ns = 0;

    api::Fields fields() {
        return {{"Event", event},   {"ID", id},
                {"Name", name},     {"Payload", payload, api::Field::Payload},
                {"Source", source}, {"Deadline", deadline_ns}};
    }
};

// Converts "load, disk" to "query:load,query:disk".
std::string query_filter(const std::string& names) {
    std::string filter;
    for (const std::string& name : format::split_list(names))
        append_item(filter, "query:" + name, ",");
    return filter.empty() ? "query" : filter;
}

}  // namespace

struct Responder::Parts {
    Parts(const std::string& names, const Options& options)
        : request{query_filter(names)}, connection(options) {
        connection.cancel_requests_on_stop();
    }

    // Returns the client once it has subscribed, or null if the deadline passes or stop() was
    // called. Throws if the agent rejects the filter.
    api::Client* subscribe(api::Deadline deadline);
    void record_failure(const muster::Error& error);

    const api::StreamRequest request;
    Session connection;
    bool subscribed = false;
    // The agent numbers each connection's queries from 1. The offset keeps the ids unique across
    // connections, so that a late response cannot be taken for the response to a newer query.
    std::uint64_t id_offset = 0;
    std::uint64_t last_id = 0;
};

api::Client* Responder::Parts::subscribe(api::Deadline deadline) {
    while (api::Client* const agent = connection.open(deadline)) {
        if (subscribed)
            return agent;
        const auto reply = agent->subscribe(api::commands::stream, request);
        subscribed = reply.has_value();
        if (subscribed) {
            connection.record_success();
            continue;
        }
        record_failure(reply.error());
        if (reply.error().text == api::errors::invalid_filter)
            throw client::Error(reply.error().text);
    }
    return nullptr;
}

void Responder::Parts::record_failure(const muster::Error& error) {
    subscribed = false;
    id_offset = last_id;
    connection.record_failure(error);
}

Responder::Responder(const std::string& names, const Options& options)
    : parts_(std::make_unique<Parts>(names, options)) {
    if (parts_->subscribe(deadline_in(options.patience)) == nullptr)
        throw parts_->connection.error();
}

Responder::Responder(Responder&&) noexcept = default;
Responder& Responder::operator=(Responder&&) noexcept = default;
Responder::~Responder() = default;

std::optional<IncomingQuery> Responder::next(Duration patience) {
    const api::Deadline deadline = deadline_in(patience);
    while (api::Client* const agent = parts_->subscribe(deadline)) {
        if (!parts_->connection.wait(deadline))
            break;
        const auto record = agent->next_record(api::Clock::now() + api::partial_record_timeout);
        if (record && !*record)
            continue;
        Result<QueryRecord> read =
            record ? api::decode<QueryRecord>(**record, "query record") : record.error();
        if (!read) {
            parts_->record_failure(read.error());
        } else if (read->event == "query") {
            parts_->last_id = parts_->id_offset + read->id;
            return IncomingQuery{parts_->last_id, std::move(read->name), std::move(read->payload),
                                 std::move(read->source), to_time_point(read->deadline_ns)};
        }
    }
    return std::nullopt;
}

bool Responder::respond(const IncomingQuery& query, const std::string& payload) {
    Session& connection = parts_->connection;
    if (query.id <= parts_->id_offset || !parts_->subscribed || connection.stopped())
        return false;
    const auto outcome = connection.connected()->exchange(
        api::commands::respond, {.id = query.id - parts_->id_offset, .payload = payload},
        {.deadline = connection.response_deadline()});
    if (!outcome) {
        parts_->record_failure(outcome.error());
        return false;
    }
    if (!outcome->error)
        return true;
    const std::string& refusal = outcome->error->text;
    if (refusal.ends_with(past_deadline) || refusal == api::errors::no_pending_query)
        return false;
    throw client::Error(refusal);
}

void Responder::stop() noexcept {
    parts_->connection.stop();
}

std::string Responder::trouble() const {
    return parts_->connection.last_error();
}

}  // namespace muster::client
