#include "agent/http/query_params.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <span>

#include "agent/api/messages/watch_messages.h"
#include "agent/api/protocol/time_spec.h"
#include "agent/format/duration.h"
#include "agent/format/suggest.h"
#include "swim/base/endpoint.h"

namespace muster::http {

namespace {

using KnownNames = std::span<const std::string_view>;

// In a list of known names, this matches every name that starts with "tag.".
constexpr std::string_view any_tag = "tag.KEY";
constexpr std::string_view tag = "tag.";

std::optional<Error> check_known(const QueryParams& parameters, KnownNames known) {
    for (const auto& [name, value] : parameters) {
        const std::string_view key = name.starts_with(tag) ? any_tag : name;
        if (std::find(known.begin(), known.end(), key) != known.end())
            continue;
        const std::vector<std::string> candidates(known.begin(), known.end());
        const std::string suggestion = format::closest_match(name, candidates);
        std::string all;
        for (const std::string& candidate : candidates)
            all += (all.empty() ? "" : ", ") + candidate;
        return Error{"there is no parameter '" + name + "' here" +
                     (!suggestion.empty() ? " (did you mean '" + suggestion + "'?)"
                      : all.empty()       ? ": nothing can be asked of it"
                                          : " (possible: " + all + ")")};
    }
    return std::nullopt;
}

const std::string* find(const QueryParams& parameters, std::string_view name) {
    const auto found = parameters.find(name);
    return found != parameters.end() ? &found->second : nullptr;
}

std::optional<std::uint64_t> parse_uint(std::string_view text) {
    std::uint64_t value = 0;
    const auto result = std::from_chars(text.data(), text.data() + text.size(), value);
    const bool consumed_all = result.ec == std::errc() && result.ptr == text.data() + text.size();
    return consumed_all ? std::optional(value) : std::nullopt;
}

// Returns nullopt if the parameter is absent.
Result<std::optional<std::uint64_t>> uint_param(const QueryParams& parameters,
                                                std::string_view name) {
    const std::string* const text = find(parameters, name);
    if (text == nullptr)
        return std::optional<std::uint64_t>();
    const std::optional<std::uint64_t> value = parse_uint(*text);
    if (!value)
        return Error{"parameter '" + std::string(name) + "': '" + *text +
                     "' is no number (write 0, 1, 2, ...)"};
    return value;
}

// Copies the `at` parameter into `request`, if it is present.
template <class Request>
std::optional<Error> read_at_param(const QueryParams& parameters, std::int64_t now_ns,
                                   Request& request) {
    const std::string* const at = find(parameters, "at");
    if (at == nullptr)
        return std::nullopt;
    const Result<api::TimeSpec> time_spec = api::parse_time_spec(*at, now_ns);
    if (!time_spec)
        return Error{"parameter 'at': " + time_spec.error().text};
    api::set_time(*time_spec, request);
    return std::nullopt;
}

}  // namespace

Result<MembersQuery> parse_members_query(const QueryParams& parameters, std::int64_t now_ns) {
    static constexpr std::array<std::string_view, 6> known{"at",     "index", "name",
                                                           "status", any_tag, "wait"};
    if (auto error = check_known(parameters, known))
        return *error;
    MembersQuery query;
    api::MembersAtRequest at;
    if (auto error = read_at_param(parameters, now_ns, at))
        return *error;
    if (at.seq || at.time_ns)
        query.at = at;
    const Result<std::optional<std::uint64_t>> index = uint_param(parameters, "index");
    if (!index)
        return index.error();
    query.after_index = *index;
    if (query.at && query.after_index)
        return Error{"parameters 'at' and 'index': the past does not change (give one of them)"};
    if (const std::string* const wait = find(parameters, "wait")) {
        const Result<Duration> parsed = format::parse_duration(*wait);
        if (!parsed)
            return Error{"parameter 'wait': " + parsed.error().text};
        query.wait = std::min(*parsed, max_long_poll_wait);
    }
    if (const std::string* const name = find(parameters, "name"))
        query.name = *name;
    if (const std::string* const status = find(parameters, "status")) {
        static constexpr std::array<std::string_view, 5> statuses{"alive", "suspect", "leaving",
                                                                  "left", "failed"};
        if (std::find(statuses.begin(), statuses.end(), *status) == statuses.end())
            return Error{"parameter 'status': '" + *status +
                         "' is none (possible: alive, suspect, leaving, left, failed)"};
        query.status = *status;
    }
    for (const auto& [name, value] : parameters) {
        if (name.starts_with(tag))
            query.tags.emplace_back(name.substr(tag.size()), value);
    }
    return query;
}

Result<api::HistoryRequest> parse_history_query(const QueryParams& parameters,
                                                std::int64_t now_ns) {
    static constexpr std::array<std::string_view, 4> known{"from", "limit", "member", "since"};
    if (auto error = check_known(parameters, known))
        return *error;
    api::HistoryRequest request;
    const Result<std::optional<std::uint64_t>> from = uint_param(parameters, "from");
    if (!from)
        return from.error();
    const Result<std::optional<std::uint64_t>> limit = uint_param(parameters, "limit");
    if (!limit)
        return limit.error();
    request.from = from->value_or(0);
    request.limit = limit->value_or(0);
    if (const std::string* const member = find(parameters, "member"))
        request.member = *member;
    if (const std::string* const since = find(parameters, "since")) {
        const Result<api::TimeSpec> time_spec = api::parse_time_spec(*since, now_ns);
        if (!time_spec)
            return Error{"parameter 'since': " + time_spec.error().text};
        if (time_spec->seq)
            return Error{"parameter 'since': '" + *since +
                         "' is the number of a change (see 'from'); a time is asked for here"};
        request.since_ns = time_spec->wall_ns;
    }
    return request;
}

Result<api::ExplainRequest> parse_explain_query(const QueryParams& parameters) {
    static constexpr std::array<std::string_view, 1> known{"member"};
    if (auto error = check_known(parameters, known))
        return *error;
    const std::string* const member = find(parameters, "member");
    if (member == nullptr)
        return Error{"parameter 'member' is missing: the name of the member to be explained"};
    return api::ExplainRequest{*member};
}

Result<Bytes> parse_ring_name(const QueryParams& parameters) {
    static constexpr std::array<std::string_view, 1> known{"ring"};
    if (auto error = check_known(parameters, known))
        return *error;
    const std::string* const ring = find(parameters, "ring");
    return ring != nullptr ? Bytes(*ring) : Bytes();
}

Result<api::RingRequest> parse_ring_query(const QueryParams& parameters, std::int64_t now_ns) {
    static constexpr std::array<std::string_view, 2> known{"at", "ring"};
    if (auto error = check_known(parameters, known))
        return *error;
    api::RingRequest request;
    if (const std::string* const ring = find(parameters, "ring"))
        request.ring = *ring;
    if (auto error = read_at_param(parameters, now_ns, request))
        return *error;
    return request;
}

Result<WatchQuery> parse_watch_query(const QueryParams& parameters,
                                     std::string_view last_event_id) {
    static constexpr std::array<std::string_view, 2> known{"from", "on"};
    if (auto error = check_known(parameters, known))
        return *error;
    WatchQuery query;
    const Result<std::optional<std::uint64_t>> from = uint_param(parameters, "from");
    if (!from)
        return from.error();
    query.from = *from;
    const std::string* const on = find(parameters, "on");
    Result<hooks::EventSet> event_set = api::watched_events(on != nullptr ? *on : std::string());
    if (!event_set)
        return Error{"parameter 'on': " + event_set.error().text};
    query.event_set = *std::move(event_set);
    // A reconnecting client resumes after its last event. This overrides `from` in the URL.
    if (const std::size_t colon = last_event_id.rfind(':'); colon != std::string_view::npos) {
        if (const auto seq = parse_uint(last_event_id.substr(colon + 1))) {
            query.from = *seq + 1;
            query.journal = last_event_id.substr(0, colon);
        }
    }
    return query;
}

std::optional<Error> check_no_params(const QueryParams& parameters) {
    return check_known(parameters, {});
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
