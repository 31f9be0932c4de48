#include "agent/frontends/http/query_params.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/core/cluster/tags/service_tag.h"
#include "agent/frontends/api/protocol/history_range.h"
#include "agent/frontends/api/protocol/watch.h"
#include "agent/platform/format/duration.h"
#include "agent/platform/format/input.h"
#include "agent/platform/format/suggest.h"
#include "swim/base/endpoint.h"
#include "swim/base/lists.h"

namespace muster::http {

namespace {

// In a list of known names, this matches every name that starts with "tag.".
constexpr std::string_view any_tag = "tag.KEY";
constexpr std::string_view tag_prefix = "tag.";
constexpr std::string_view any_meta = "meta.KEY";
constexpr std::string_view meta_prefix = "meta.";

Result<void> set_members_at(const Argument& argument, MembersQuery& query) {
    return set_at(argument, query.at.emplace(api::MembersAtRequest{}));
}

Result<void> set_status(const Argument& argument, MembersQuery& query) {
    static constexpr std::array statuses{"alive", "suspect", "leaving", "left", "failed"};
    query.statuses = format::split_list(format::keyword(argument.value));
    const auto is_known = [](const Bytes& status) {
        return std::ranges::contains(statuses, status);
    };
    if (query.statuses.empty() || !std::ranges::all_of(query.statuses, is_known)) {
        return Error{"expected alive, suspect, leaving, left or failed, got '" + argument.value +
                     "'"};
    }
    return {};
}

template <class Query>
Result<void> add_tag(const Argument& argument, Query& query) {
    if (argument.name == tag_prefix)
        return Error{"the tag's key is missing (write tag.KEY=VALUE)"};
    query.tags.insert(query.tags.end(), {argument.name.substr(tag_prefix.size()), argument.value});
    return {};
}

template <class Query>
Result<void> add_meta(const Argument& argument, Query& query) {
    if (argument.name == meta_prefix)
        return Error{"the key is missing (write meta.KEY=VALUE)"};
    query.meta.emplace(argument.name.substr(meta_prefix.size()), argument.value);
    return {};
}

template <class Query>
Result<void> set_instance_tags(const Argument& argument, Query& query) {
    query.instance_tags = format::split_list(argument.value);
    if (query.instance_tags.empty())
        return Error{"expected one or more tags, separated by commas"};
    return {};
}

// A '+' in a parameter's name is either itself or, from a form encoder, a space.
bool has_tag(const api::MemberInfo& member, Bytes key, const Bytes& value) {
    if (!member.tags.contains(key))
        std::ranges::replace(key, '+', ' ');
    const auto found = member.tags.find(key);
    return found != member.tags.end() && found->second == value;
}

bool matches_query(const api::MemberInfo& member, const MembersQuery& query) {
    const auto has_status = [&](const Bytes& status) {
        return member.shown_status().text == status || member.status.text == status;
    };
    return (query.name.empty() || member.name == query.name) &&
           (query.statuses.empty() || std::ranges::any_of(query.statuses, has_status)) &&
           (!query.drained.has_value() || cluster::is_drained(member.tags) == *query.drained) &&
           std::ranges::all_of(
               query.tags, [&](const auto& tag) { return has_tag(member, tag.first, tag.second); });
}

template <api::RangeEnd End>
Result<void> set_range_end(const Argument& argument, HistoryQuery& query) {
    const Result<api::TimeSpec> time = api::parse_range_end(argument.value, argument.now_ns, End);
    if (!time)
        return time.error();
    (End == api::RangeEnd::Since ? query.since_ns : query.until_ns) = time->wall_ns;
    return {};
}

template <class Query>
Result<void> set_wait(const Argument& argument, Query& query) {
    const Result<Duration> wait = format::parse_duration(argument.value);
    if (!wait)
        return wait.error();
    query.wait = std::min(*wait, max_long_poll_wait);
    return {};
}

Result<void> set_service(const Argument& argument, ServicesQuery& query) {
    query.name = argument.value;
    return cluster::validate_service_name(argument.value);
}

// Picks and owners are not cached, so the work for each request must be small.
template <class Request>
Param<Request> count_param(std::uint64_t Request::* field) {
    const auto set = [field](const Argument& argument, Request& request) -> Result<void> {
        constexpr std::uint64_t max_count = 100;
        request.*field = format::parse_uint(argument.value).value_or(0);
        if (request.*field == 0 || request.*field > max_count)
            return Error{"expected 1 to 100, got '" + argument.value + "'"};
        return {};
    };
    return {"n", set};
}

Result<void> set_pick_key(const Argument& argument, api::PickRequest& request) {
    return parse_value(argument, request.key.emplace());
}

Result<void> set_owned_key(const Argument& argument, api::RingOwnersRequest& request) {
    return parse_value(argument, request.keys.emplace_back());
}

template <bool api::RingOwnersRequest::* Flag>
Result<void> set_owners_flag(const Argument& argument, api::RingOwnersRequest& request) {
    std::optional<bool> value;
    Result<void> result = parse_value(argument, value);
    request.*Flag = value.value_or(false);
    return result;
}

}  // namespace

Result<void> parse_value(const Argument& argument, Bytes& text) {
    text = argument.value;
    return {};
}

Result<void> parse_value(const Argument& argument, std::uint64_t& number) {
    const std::optional<std::uint64_t> value = format::parse_uint(argument.value);
    if (!value)
        return Error{"expected a non-negative 64-bit integer, got '" + argument.value + "'"};
    number = *value;
    return {};
}

Result<void> parse_value(const Argument& argument, std::optional<std::uint64_t>& number) {
    return parse_value(argument, number.emplace());
}

Result<void> parse_value(const Argument& argument, std::optional<bool>& value) {
    value = format::parse_bool(argument.value);
    if (!value.has_value())
        return Error{"expected true or false, got '" + argument.value + "'"};
    return {};
}

Result<std::size_t> find_param(const std::string& name, const std::vector<std::string>& known) {
    const std::string_view key = name.starts_with(tag_prefix)    ? any_tag
                                 : name.starts_with(meta_prefix) ? any_meta
                                                                 : name;
    if (const auto found = std::ranges::find(known, key); found != known.end())
        return static_cast<std::size_t>(found - known.begin());
    std::string hint = known.empty() ? "" : "valid parameters: " + join(known);
    if (const std::string closest = format::closest_match(name, known); !closest.empty())
        hint = "did you mean '" + closest + "'?";
    return Error{fmt::format("unknown parameter '{}' ({})", name,
                             hint.empty() ? "this path takes no parameters" : hint)};
}

Result<MembersQuery> parse_members_query(const QueryParams& parameters, std::int64_t now_ns) {
    const Params<MembersQuery> params{{"at", set_members_at},
                                      param("drained", &MembersQuery::drained),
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

Result<WaitQuery> take_wait_query(QueryParams& parameters) {
    if (parameters.contains("at") && parameters.contains("index"))
        return Error{"parameters 'at' and 'index' cannot be used together"};
    QueryParams taken;
    for (const char* name : {"index", "wait"})
        taken.insert(parameters.extract(name));
    if (taken.empty())
        return WaitQuery{};
    return parse_params<WaitQuery>(
        {param("index", &WaitQuery::index), {"wait", set_wait<WaitQuery>}}, taken, /*now_ns=*/0);
}

Result<DataQuery> parse_data_query(const QueryParams& parameters) {
    return parse_params<DataQuery>({param("from", &DataQuery::from),
                                    param("index", &DataQuery::after_index),
                                    param("key", &DataQuery::key),
                                    param("member", &DataQuery::member),
                                    param("prefix", &DataQuery::prefix),
                                    {"wait", set_wait<DataQuery>}},
                                   parameters, /*now_ns=*/0);
}

Result<HistoryQuery> parse_history_query(const QueryParams& parameters, std::int64_t now_ns) {
    const Params<HistoryQuery> params{
        param<HistoryQuery, std::uint64_t>("from", &HistoryQuery::from),
        param<HistoryQuery, std::uint64_t>("limit", &HistoryQuery::limit),
        param<HistoryQuery, Bytes>("member", &HistoryQuery::member),
        {"since", set_range_end<api::RangeEnd::Since>},
        {"until", set_range_end<api::RangeEnd::Until>}};
    Result<HistoryQuery> query = parse_params(params, parameters, now_ns);
    if (!query)
        return query;
    if (auto result = api::check_range(query->since_ns, query->until_ns); !result)
        return result.error();
    return query;
}

Result<ServicesQuery> parse_services_query(const QueryParams& parameters) {
    return parse_params<ServicesQuery>({param("healthy", &ServicesQuery::healthy),
                                        param("index", &ServicesQuery::after_index),
                                        {"instance_tag", set_instance_tags<ServicesQuery>},
                                        {any_meta, add_meta<ServicesQuery>},
                                        {"name", set_service},
                                        {any_tag, add_tag<ServicesQuery>},
                                        {"wait", set_wait<ServicesQuery>}},
                                       parameters, /*now_ns=*/0);
}

Result<ServicesQuery> parse_discovery_query(const QueryParams& parameters) {
    Result<ServicesQuery> query =
        parse_params<ServicesQuery>({{"instance_tag", set_instance_tags<ServicesQuery>},
                                     {any_meta, add_meta<ServicesQuery>},
                                     {"service", set_service},
                                     {any_tag, add_tag<ServicesQuery>}},
                                    parameters, /*now_ns=*/0);
    if (query)
        query->described = true;  // relabelling rules depend on the labels
    return query;
}

Result<api::PickRequest> parse_pick_query(const QueryParams& parameters) {
    using Request = api::PickRequest;
    const Params<Request> params{
        param("by", &Request::by),    {"instance_tag", set_instance_tags<Request>},
        {"key", set_pick_key},        {any_meta, add_meta<Request>},
        count_param(&Request::count), param("name", &Request::name, /*required=*/true),
        {any_tag, add_tag<Request>}};
    Result<Request> request = parse_params(params, parameters, /*now_ns=*/0);
    if (!request)
        return request;
    if (auto result = request->validate(); !result)
        return result.error();
    return request;
}

Result<api::RingOwnersRequest> parse_owners_query(const QueryParams& parameters) {
    using Request = api::RingOwnersRequest;
    const Params<Request> params{{"addresses", set_owners_flag<&Request::addresses>},
                                 {"distinct_zones", set_owners_flag<&Request::distinct_zones>},
                                 {"key", set_owned_key, /*required=*/true},
                                 count_param(&Request::owners),
                                 param("ring", &Request::ring)};
    return parse_params(with_wait_params(params), parameters, /*now_ns=*/0);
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
        if (const auto seq = format::parse_uint(last_event_id.substr(colon + 1))) {
            query.from = *seq + 1;
            query.journal = last_event_id.substr(0, colon);
        }
    }
    return query;
}

api::MembersReply filter_members(const api::MembersReply& all, const MembersQuery& query) {
    api::MembersReply filtered;
    filtered.index = all.index;
    filtered.past = all.past;
    std::ranges::copy_if(
        all.members, std::back_inserter(filtered.members),
        [&](const api::MemberInfo& member) { return matches_query(member, query); });
    return filtered;
}

std::string event_id(std::string_view journal, std::uint64_t seq) {
    return std::string(journal) + ":" + std::to_string(seq);
}

bool is_allowed_host(std::string_view host, const std::vector<std::string>& names) {
    if (Endpoint::parse(host, 1))
        return true;
    const std::string name = format::keyword(host.substr(0, host.rfind(':')));
    return name == "localhost" || std::ranges::any_of(names, [&](const auto& each) {
               return format::keyword(each) == name;
           });
}

}  // namespace muster::http
