#include "agent/http/query_params.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "agent/api/protocol/watch.h"
#include "agent/cluster/service_tag.h"
#include "agent/format/duration.h"
#include "agent/format/suggest.h"
#include "swim/base/endpoint.h"

namespace muster::http {

namespace {

// In a list of known names, this matches every name that starts with "tag.".
constexpr std::string_view any_tag = "tag.KEY";
constexpr std::string_view tag_prefix = "tag.";

std::optional<std::uint64_t> parse_uint(std::string_view text) {
    std::uint64_t value = 0;
    const auto result = std::from_chars(text.data(), text.data() + text.size(), value);
    const bool consumed_all = result.ec == std::errc() && result.ptr == text.data() + text.size();
    return consumed_all ? std::optional(value) : std::nullopt;
}

std::optional<Error> set_members_at(const Argument& argument, MembersQuery& query) {
    return set_at(argument, query.at.emplace(api::MembersAtRequest{}));
}

std::optional<Error> set_status(const Argument& argument, MembersQuery& query) {
    static constexpr std::array statuses{"alive", "suspect", "leaving", "left", "failed"};
    if (std::find(statuses.begin(), statuses.end(), argument.value) == statuses.end())
        return Error{"expected alive, suspect, leaving, left or failed, got '" + argument.value +
                     "'"};
    query.status = argument.value;
    return std::nullopt;
}

template <class Query>
std::optional<Error> add_tag(const Argument& argument, Query& query) {
    query.tags.emplace_back(argument.name.substr(tag_prefix.size()), argument.value);
    return std::nullopt;
}

template <class Query>
std::optional<Error> set_wait(const Argument& argument, Query& query) {
    const Result<Duration> wait = format::parse_duration(argument.value);
    if (!wait)
        return wait.error();
    query.wait = std::min(*wait, max_long_poll_wait);
    return std::nullopt;
}

std::optional<Error> set_service(const Argument& argument, ServicesQuery& query) {
    query.name = argument.value;
    return cluster::validate_service_name(argument.value);
}

std::optional<Error> set_healthy(const Argument& argument, ServicesQuery& query) {
    if (argument.value != "true" && argument.value != "false")
        return Error{"expected true or false, got '" + argument.value + "'"};
    query.healthy = argument.value == "true";
    return std::nullopt;
}

}  // namespace

std::optional<Error> parse_value(const Argument& argument, Bytes& text) {
    text = argument.value;
    return std::nullopt;
}

std::optional<Error> parse_value(const Argument& argument, std::uint64_t& number) {
    const std::optional<std::uint64_t> value = parse_uint(argument.value);
    if (!value)
        return Error{"expected a non-negative 64-bit integer, got '" + argument.value + "'"};
    number = *value;
    return std::nullopt;
}

std::optional<Error> parse_value(const Argument& argument, std::optional<std::uint64_t>& number) {
    return parse_value(argument, number.emplace());
}

std::optional<Error> parse_value(const Argument& argument, std::optional<std::int64_t>& time_ns) {
    const Result<api::TimeSpec> time = api::parse_time_spec(argument.value, argument.now_ns);
    if (!time)
        return time.error();
    if (time->seq)
        return Error{"expected a duration (10m) or a timestamp, got '" + argument.value +
                     "' (use 'from' for a change number)"};
    time_ns = time->wall_ns;
    return std::nullopt;
}

Result<std::size_t> find_param(const std::string& name, const std::vector<std::string>& known) {
    const std::string_view key = name.starts_with(tag_prefix) ? any_tag : name;
    if (const auto found = std::find(known.begin(), known.end(), key); found != known.end())
        return static_cast<std::size_t>(found - known.begin());
    std::string hint;
    for (const std::string& each : known)
        hint += (hint.empty() ? "valid parameters: " : ", ") + each;
    if (const std::string closest = format::closest_match(name, known); !closest.empty())
        hint = "did you mean '" + closest + "'?";
    return Error{"unknown parameter '" + name + "' (" +
                 (hint.empty() ? "this path takes no parameters" : hint) + ")"};
}

Result<MembersQuery> parse_members_query(const QueryParams& parameters, std::int64_t now_ns) {
    const Params<MembersQuery> params{{"at", set_members_at},
                                      param("index", &MembersQuery::after_index),
                                      param("name", &MembersQuery::name),
                                      {"status", set_status},
                                      {any_tag, add_tag<MembersQuery>},
                                      {"wait", set_wait<MembersQuery>}};
    Result<MembersQuery> query = parse_params(params, parameters, now_ns);
    if (query && query->at && query->after_index)
        return Error{"parameters 'at' and 'index' cannot be used together"};
    return query;
}

Result<ServicesQuery> parse_services_query(const QueryParams& parameters) {
    return parse_params<ServicesQuery>({{"healthy", set_healthy},
                                        param("index", &ServicesQuery::after_index),
                                        {"name", set_service},
                                        {any_tag, add_tag<ServicesQuery>},
                                        {"wait", set_wait<ServicesQuery>}},
                                       parameters, /*now_ns=*/0);
}

Result<ServicesQuery> parse_discovery_query(const QueryParams& parameters) {
    return parse_params<ServicesQuery>(
        {{"service", set_service}, {any_tag, add_tag<ServicesQuery>}}, parameters, /*now_ns=*/0);
}

Result<WatchQuery> parse_watch_query(const QueryParams& parameters,
                                     std::string_view last_event_id) {
    const auto request = parse_params<api::WatchRequest>(
        {param("from", &api::WatchRequest::from), param("on", &api::WatchRequest::on)}, parameters,
        /*now_ns=*/0);
    if (!request)
        return request.error();
    Result<hooks::EventSet> event_set = api::watched_events(request->on);
    if (!event_set)
        return Error{"parameter 'on': " + event_set.error().text};
    WatchQuery query{.from = request->from, .journal = {}, .event_set = *std::move(event_set)};
    // A reconnecting client resumes after its last event. This overrides `from` in the URL.
    if (const std::size_t colon = last_event_id.rfind(':'); colon != std::string_view::npos) {
        if (const auto seq = parse_uint(last_event_id.substr(colon + 1))) {
            query.from = *seq + 1;
            query.journal = last_event_id.substr(0, colon);
        }
    }
    return query;
}

api::MembersReply filter_members(const api::MembersReply& all, const MembersQuery& query) {
    api::MembersReply filtered;
    filtered.index = all.index;
    std::copy_if(all.members.begin(), all.members.end(), std::back_inserter(filtered.members),
                 [&](const api::MemberInfo& member) {
                     return (query.name.empty() || member.name == query.name) &&
                            (query.status.empty() || member.shown_status() == query.status ||
                             member.status == query.status) &&
                            std::all_of(query.tags.begin(), query.tags.end(), [&](const auto& tag) {
                                const auto found = member.tags.find(tag.first);
                                return found != member.tags.end() && found->second == tag.second;
                            });
                 });
    return filtered;
}

std::string event_id(std::string_view journal, std::uint64_t seq) {
    return std::string(journal) + ":" + std::to_string(seq);
}

bool is_allowed_host(std::string_view host, const std::vector<std::string>& names) {
    if (Endpoint::parse(host, 1))
        return true;
    std::string name(host.substr(0, host.rfind(':')));
    std::transform(name.begin(), name.end(), name.begin(), [](char c) {
        return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    });
    return name == "localhost" || std::find(names.begin(), names.end(), name) != names.end();
}

}  // namespace muster::http
