// Commands that send user events and queries, and that manage the cluster's keys.
#pragma once

#include "agent/frontends/api/protocol/command.h"

namespace muster::api {

struct EventRequest {
    Bytes name = {};
    Bytes payload = {};
    bool coalesce = false;

    Fields fields() {
        return {{"Name", name}, {"Payload", payload, Field::Payload}, {"Coalesce", coalesce}};
    }
};

// The Lamport time of an event or query. Serf's agent does not return it.
struct LtimeReply {
    std::optional<std::uint64_t> ltime = {};

    Fields fields() { return {{"LTime", "ltime", ltime}}; }
};

// The agent keeps a query's state until it times out, even if the client has gone.
inline constexpr Duration max_query_timeout = std::chrono::hours(24);

struct QueryRequest {
    Bytes name = {};
    Bytes payload = {};
    std::vector<Bytes> filter_nodes = {};
    format::TextMap filter_tags = {};  // regexes
    std::uint64_t relay_factor = 0;
    bool wants_acks = false;
    Duration timeout = {};  // zero selects a default that depends on the cluster's size
    // End the query once all members have answered, and report those that sent no response.
    bool wants_outcomes = false;
    bool wants_all_hooks = false;  // a member responds only once all its hooks have succeeded

    Fields fields() {
        return {{"Name", name},
                {"Payload", payload, Field::Payload},
                {"FilterNodes", filter_nodes, Field::NullIfEmpty},
                {"FilterTags", filter_tags, Field::NullIfEmpty},
                {"RelayFactor", relay_factor},
                {"RequestAck", wants_acks},
                {"Timeout", timeout},
                {"Outcomes", wants_outcomes, Field::OmitIfEmpty},
                {"AllHooks", wants_all_hooks, Field::OmitIfEmpty}};
    }
    Result<void> validate() const {
        if (relay_factor <= 255)
            return {};
        return Error{"field RelayFactor: expected at most 255, found " +
                     std::to_string(relay_factor)};
    }
};

// A member that sent no response to a query.
struct Unanswered {
    Bytes from = {};
    Bytes outcome = {};  // see cluster::QueryOutcome
    Bytes detail = {};
    bool running = false;  // its hook is still running; the outcome is then "timeout"

    Fields fields() {
        Fields all{
            {"From", "from", from}, {"Outcome", "outcome", outcome}, {"Detail", "detail", detail}};
        all.emplace_back("Running", running ? "running" : "", running, Field::OmitIfEmpty);
        return all;
    }
};

// One of the records that follow the reply to a query.
struct QueryResponse {
    Bytes type = {};  // "ack", "response", or "done" for the last record
    Bytes from = {};
    Bytes payload = {};
    // In the last record: how many records were sent, and how many the client was too slow for.
    std::optional<std::uint64_t> acks = {};
    std::optional<std::uint64_t> responses = {};
    std::optional<std::uint64_t> lost = {};
    std::optional<std::vector<Unanswered>> unanswered = {};  // in the last record, if requested

    Fields fields() {
        constexpr unsigned count = Field::ExtendedOnly | Field::OmitIfEmpty;
        return {{"Type", type},
                {"From", from},
                {"Payload", payload, Field::Payload},
                {"Acks", acks, count},
                {"Responses", responses, count},
                {"Lost", lost, count},
                {"Unanswered", unanswered, count}};
    }
};

struct RespondRequest {
    std::uint64_t id = 0;  // from a query's record on the same connection
    Bytes payload = {};

    Fields fields() { return {{"ID", id}, {"Payload", payload, Field::Payload}}; }
};

struct KeyRequest {
    Bytes key = {};  // base64

    Fields fields() { return {{"Key", key}}; }
};

// The members' responses to a key operation. They are returned together with an error, too.
struct KeysReply {
    struct MemberKeys {
        Bytes name = {};
        std::vector<Bytes> keys = {};  // the primary key first

        Fields fields() { return {{"Name", name}, {"Keys", keys}}; }
    };
    std::uint64_t members = 0;
    std::uint64_t responses = 0;
    std::uint64_t errors = 0;
    format::TextMap messages = {};      // by member
    std::optional<CountMap> keys = {};  // for list-keys: how many members have each key
    std::optional<CountMap> primary_keys = {};
    std::optional<std::vector<MemberKeys>> key_lists = {};  // sorted by name
    std::optional<std::vector<Bytes>> silent = {};          // live members that did not respond
    std::vector<Bytes> gone = {};  // reaped members that the agent still tries to reconnect to

    Fields fields() {
        return {{"NumNodes", members},
                {"NumResp", responses},
                {"NumErr", errors},
                {"Messages", messages},
                {"Keys", keys},
                {"PrimaryKeys", primary_keys, Field::ExtendedOnly},
                {"KeyLists", key_lists, Field::ExtendedOnly},
                {"Silent", silent, Field::ExtendedOnly},
                {"Gone", gone, Field::ExtendedOnly}};
    }
};

namespace commands {
inline constexpr Command<EventRequest, LtimeReply> event{"event", App, Serf | ExtendedReply};
inline constexpr Command<QueryRequest, LtimeReply> query{"query", Write, Serf | ExtendedReply};
inline constexpr Command<RespondRequest, NoBody> respond{"respond", Write, Serf | PerConnection};
inline constexpr Command<KeyRequest, KeysReply> install_key{"install-key", Write, Serf};
inline constexpr Command<KeyRequest, KeysReply> use_key{"use-key", Write, Serf};
inline constexpr Command<KeyRequest, KeysReply> remove_key{"remove-key", Write, Serf};
inline constexpr Command<NoBody, KeysReply> list_keys{"list-keys", Write, Serf};
}  // namespace commands

}  // namespace muster::api
