#include "agent/client/messaging.h"

#include <utility>

#include "agent/client/session.h"
#include "agent/frontends/api/protocol/leader.h"

namespace muster::client {

namespace {

client::Error unknown_outcome(std::string_view command, const std::string& cause) {
    return client::Error(cause + "; the " + std::string(command) + " may have been sent");
}

// Returns the client on which the agent has accepted the request.
template <class Request, class Reply>
api::Client& send_once(Session& connection, const api::Command<Request, Reply>& command,
                       const Request& request) {
    api::Client* const agent = connection.open(connection.response_deadline());
    if (agent == nullptr)
        throw connection.error();
    const auto outcome =
        agent->exchange(command, request, {.deadline = connection.response_deadline()});
    if (!outcome)
        throw unknown_outcome(command.name, outcome.error().text);
    if (outcome->error)
        throw client::Error(outcome->error->text);
    return *agent;
}

// Sends a cheap request on a separate connection, and returns true if the agent replies in time.
bool agent_responds(const Options& options) {
    Session probe(options);
    const api::Deadline deadline = probe.response_deadline();
    api::Client* const agent = probe.open(deadline);
    return agent != nullptr &&
           agent->exchange(api::commands::leader, {}, {.deadline = deadline}).has_value();
}

// The members may be slow, so a long silence is an error only if the agent itself is silent.
Result<api::QueryResponse> next_query_record(api::Client& agent, const Options& options) {
    for (;;) {
        const auto record = agent.next_record(deadline_in(options.patience));
        if (!record)
            return record.error();
        if (*record)
            return api::decode<api::QueryResponse>(**record, "query record");
        if (!agent_responds(options))
            return timeout_error();
    }
}

}  // namespace

void send_event_once(const Options& options, const api::EventRequest& request) {
    Session connection(options);
    send_once(connection, api::commands::event, request);
}

QueryResult run_query_once(const Options& options, const api::QueryRequest& request) {
    Session connection(options);
    api::Client& agent = send_once(connection, api::commands::query, request);
    QueryResult result;
    for (;;) {
        Result<api::QueryResponse> record = next_query_record(agent, options);
        if (!record)
            throw unknown_outcome(api::commands::query.name, record.error().text);
        if (record->type == "response")
            result.responses[record->from] = std::move(record->payload);
        if (record->type != "done")
            continue;
        for (const auto& each : record->unanswered.value_or(std::vector<api::Unanswered>()))
            result.unanswered.push_back({each.from, each.outcome, each.detail});
        result.lost = record->lost.value_or(0);
        return result;
    }
}

}  // namespace muster::client
