// Parses and validates query parameters. Each route lists the ones that it accepts. Performs no
// I/O.
//
// An unknown parameter is an error. Otherwise a misspelled filter would silently match everything.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/features/hooks/event_set.h"
#include "agent/frontends/api/protocol/data.h"
#include "agent/frontends/api/protocol/history.h"
#include "agent/frontends/api/protocol/members.h"
#include "agent/frontends/api/protocol/ring.h"
#include "agent/frontends/api/protocol/services.h"
#include "agent/frontends/api/protocol/time_spec.h"
#include "agent/frontends/http/response.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::http {

// One parameter of a request.
struct Argument {
    const std::string& name;
    const std::string& value;
    std::int64_t now_ns;  // Unix time, for values such as "10m"
};

// A parameter that a route accepts. `set` stores its value in the request, or returns what is wrong
// with the value.
template <class Request>
struct Param {
    std::string_view name;
    std::function<Result<void>(const Argument&, Request&)> set;
    bool required = false;
};
template <class Request>
using Params = std::vector<Param<Request>>;

Result<void> parse_value(const Argument& argument, Bytes& text);
Result<void> parse_value(const Argument& argument, std::uint64_t& number);
Result<void> parse_value(const Argument& argument, std::optional<std::uint64_t>& number);
Result<void> parse_value(const Argument& argument, std::optional<bool>& value);

// Returns a parameter that sets one field. The field's type selects the overload of parse_value().
template <class Request, class T>
Param<Request> param(std::string_view name, T Request::* field, bool required = false) {
    const auto set = [field](const Argument& argument, Request& request) {
        return parse_value(argument, request.*field);
    };
    return {name, set, required};
}

// The `set` of the parameter `at`, which takes a change number, a timestamp or an age.
template <class Request>
Result<void> set_at(const Argument& argument, Request& request) {
    const Result<api::TimeSpec> time = api::parse_time_spec(argument.value, argument.now_ns);
    if (!time)
        return time.error();
    api::set_time(*time, request);
    return {};
}

// Returns the index of `name` in `known`, or an error that lists the valid names.
Result<std::size_t> find_param(const std::string& name, const std::vector<std::string>& known);

// Builds a request from query parameters. An error names the parameter.
template <class Request>
Result<Request> parse_params(const Params<Request>& params, const QueryParams& query,
                             std::int64_t now_ns) {
    std::vector<std::string> known;
    for (const Param<Request>& each : params)
        known.emplace_back(each.name);
    Request request{};
    for (const auto& [name, value] : query) {
        const Result<std::size_t> index = find_param(name, known);
        if (!index)
            return index.error();
        if (auto set = params[*index].set({name, value, now_ns}, request); !set)
            return Error{"parameter '" + name + "': " + set.error().text};
    }
    for (const Param<Request>& each : params)
        if (each.required && !query.contains(each.name))
            return Error{"parameter '" + std::string(each.name) + "' is required"};
    return request;
}

struct MembersQuery {
    std::optional<api::MembersAtRequest> at;   // set to query a past view
    std::optional<std::uint64_t> after_index;  // wait until the view's index exceeds this
    Duration wait = std::chrono::seconds(30);  // timeout for that wait
    // Exact-match filters. An empty filter matches every member.
    Bytes name;
    std::vector<Bytes> statuses;  // any of these
    std::vector<std::pair<Bytes, Bytes>> tags;
    std::optional<bool> drained;

    bool has_filters() const {
        return !name.empty() || !statuses.empty() || !tags.empty() || drained.has_value();
    }
};
inline constexpr Duration max_long_poll_wait = std::chrono::minutes(5);

// The parameters that LongPolls handles for a route.
struct WaitQuery {
    std::optional<std::uint64_t> index;  // wait until the response has another index
    Duration wait = std::chrono::seconds(30);
};
// Parses `index` and `wait`, and removes them from `parameters`.
Result<WaitQuery> take_wait_query(QueryParams& parameters);
// Adds those two to a route's parameters, so that the error for an unknown one names them.
template <class Request>
Params<Request> with_wait_params(Params<Request> params) {
    for (const std::string_view name : {"index", "wait"})
        params.push_back({name, [](const Argument&, Request&) { return Result<void>(); }});
    return params;
}

struct DataQuery {
    std::optional<std::uint64_t> after_index;  // as in MembersQuery
    Duration wait = std::chrono::seconds(30);
    Bytes member;
    Bytes key;
    Bytes prefix;
    Bytes from;

    api::DataRequest request() const {
        return {.member = member, .key = key, .prefix = prefix, .from = from};
    }
};

struct HistoryQuery : api::HistoryRequest {
    std::optional<std::int64_t> until_ns;
};

struct ServicesQuery {
    std::optional<std::uint64_t> after_index;  // as in MembersQuery
    Duration wait = std::chrono::seconds(30);
    // Exact-match filters. A tag that the member lacks counts as empty.
    Bytes name;
    std::optional<bool> healthy;
    std::vector<std::pair<Bytes, Bytes>> tags;
    std::vector<Bytes> instance_tags;
    format::TextMap meta;
    bool described = false;  // see api::ServicesRequest

    bool has_filters() const {
        return !name.empty() || healthy.has_value() || !tags.empty() || !instance_tags.empty() ||
               !meta.empty();
    }
};

struct WatchQuery {
    std::optional<std::uint64_t> from;  // nullopt: start with the next change
    Bytes journal;                      // the journal that `from` refers to; empty: the current one
    hooks::EventSet event_set;
};

Result<MembersQuery> parse_members_query(const QueryParams& parameters, std::int64_t now_ns);
Result<DataQuery> parse_data_query(const QueryParams& parameters);
Result<HistoryQuery> parse_history_query(const QueryParams& parameters, std::int64_t now_ns);
Result<ServicesQuery> parse_services_query(const QueryParams& parameters);
// Parses the parameters of Prometheus service discovery, which cannot wait.
Result<ServicesQuery> parse_discovery_query(const QueryParams& parameters);
Result<api::PickRequest> parse_pick_query(const QueryParams& parameters);
// The request has exactly one key.
Result<api::RingOwnersRequest> parse_owners_query(const QueryParams& parameters);
// `last_event_id` is the Last-Event-ID header of a reconnecting client, or empty.
Result<WatchQuery> parse_watch_query(const QueryParams& parameters, std::string_view last_event_id);

// Returns the members that match the query's filters.
api::MembersReply filter_members(const api::MembersReply& all, const MembersQuery& query);

// Returns the ID of a server-sent event, "JOURNAL:SEQ".
std::string event_id(std::string_view journal, std::uint64_t seq);

// Returns true if the Host header is an IP address, localhost or one of `names`. This prevents DNS
// rebinding, where a foreign page reads the cluster through a visitor's browser.
bool is_allowed_host(std::string_view host, const std::vector<std::string>& names);

}  // namespace muster::http
