#include "agent/http/query_params.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <span>

#include "agent/api/messages/moment.h"
#include "agent/api/messages/watch_messages.h"
#include "agent/format/duration.h"
#include "agent/format/suggest.h"
#include "swim/base/endpoint.h"

namespace muster::http {

namespace {

using Known = std::span<const std::string_view>;

// In a list of known names, this matches every name that starts with "tag.".
constexpr std::string_view any_tag = "tag.KEY";
constexpr std::string_view tag = "tag.";

std::optional<Error> unknown(const Parameters& parameters, Known known) {
    for (const auto& [name, value] : parameters) {
        const std::string_view looked_for = name.starts_with(tag) ? any_tag : name;
        if (std::find(known.begin(), known.end(), looked_for) != known.end())
            continue;
        const std::vector<std::string> words(known.begin(), known.end());
        const std::string meant = api::nearest(name, words);
        std::string all;
        for (const std::string& word : words)
            all += (all.empty() ? "" : ", ") + word;
        return Error{"there is no parameter '" + name + "' here" +
                     (!meant.empty() ? " (did you mean '" + meant + "'?)"
                      : all.empty()  ? ": nothing can be asked of it"
                                     : " (possible: " + all + ")")};
    }
    return std::nullopt;
}

const std::string* find(const Parameters& parameters, std::string_view name) {
    const auto found = parameters.find(name);
    return found != parameters.end() ? &found->second : nullptr;
}

std::optional<std::uint64_t> number(std::string_view text) {
    std::uint64_t value = 0;
    const auto result = std::from_chars(text.data(), text.data() + text.size(), value);
    const bool whole = result.ec == std::errc() && result.ptr == text.data() + text.size();
    return whole ? std::optional(value) : std::nullopt;
}

// Returns nullopt if the parameter is absent.
Result<std::optional<std::uint64_t>> natural(const Parameters& parameters, std::string_view name) {
    const std::string* const text = find(parameters, name);
    if (text == nullptr)
        return std::optional<std::uint64_t>();
    const std::optional<std::uint64_t> value = number(*text);
    if (!value)
        return Error{"parameter '" + std::string(name) + "': '" + *text +
                     "' is no number (write 0, 1, 2, ...)"};
    return value;
}

// Copies the `at` parameter into `request`, if it is present.
template <class Request>
std::optional<Error> read_moment(const Parameters& parameters, std::int64_t now_ns,
                                 Request& request) {
    const std::string* const at = find(parameters, "at");
    if (at == nullptr)
        return std::nullopt;
    const Result<api::PastMoment> moment = api::parse_moment(*at, now_ns);
    if (!moment)
        return Error{"parameter 'at': " + moment.error().text};
    api::set_moment(*moment, request);
    return std::nullopt;
}

}  // namespace

Result<MembersQuestion> members_question(const Parameters& parameters, std::int64_t now_ns) {
    static constexpr std::array<std::string_view, 6> known{"at",     "index", "name",
                                                           "status", any_tag, "wait"};
    if (auto error = unknown(parameters, known))
        return *error;
    MembersQuestion question;
    api::MembersAtRequest at;
    if (auto error = read_moment(parameters, now_ns, at))
        return *error;
    if (at.seq || at.time_ns)
        question.at = at;
    const Result<std::optional<std::uint64_t>> index = natural(parameters, "index");
    if (!index)
        return index.error();
    question.after_index = *index;
    if (question.at && question.after_index)
        return Error{"parameters 'at' and 'index': the past does not change (give one of them)"};
    if (const std::string* const wait = find(parameters, "wait")) {
        const Result<Duration> parsed = api::parse_duration(*wait);
        if (!parsed)
            return Error{"parameter 'wait': " + parsed.error().text};
        question.wait = std::min(*parsed, longest_wait);
    }
    if (const std::string* const name = find(parameters, "name"))
        question.name = *name;
    if (const std::string* const status = find(parameters, "status")) {
        static constexpr std::array<std::string_view, 5> statuses{"alive", "suspect", "leaving",
                                                                  "left", "failed"};
        if (std::find(statuses.begin(), statuses.end(), *status) == statuses.end())
            return Error{"parameter 'status': '" + *status +
                         "' is none (possible: alive, suspect, leaving, left, failed)"};
        question.status = *status;
    }
    for (const auto& [name, value] : parameters) {
        if (name.starts_with(tag))
            question.tags.emplace_back(name.substr(tag.size()), value);
    }
    return question;
}

Result<api::HistoryRequest> history_question(const Parameters& parameters, std::int64_t now_ns) {
    static constexpr std::array<std::string_view, 4> known{"from", "limit", "member", "since"};
    if (auto error = unknown(parameters, known))
        return *error;
    api::HistoryRequest request;
    const Result<std::optional<std::uint64_t>> from = natural(parameters, "from");
    if (!from)
        return from.error();
    const Result<std::optional<std::uint64_t>> limit = natural(parameters, "limit");
    if (!limit)
        return limit.error();
    request.from = from->value_or(0);
    request.limit = limit->value_or(0);
    if (const std::string* const member = find(parameters, "member"))
        request.member = *member;
    if (const std::string* const since = find(parameters, "since")) {
        const Result<api::PastMoment> moment = api::parse_moment(*since, now_ns);
        if (!moment)
            return Error{"parameter 'since': " + moment.error().text};
        if (moment->seq)
            return Error{"parameter 'since': '" + *since +
                         "' is the number of a change (see 'from'); a time is asked for here"};
        request.since_ns = moment->wall_ns;
    }
    return request;
}

Result<api::ExplainRequest> explain_question(const Parameters& parameters) {
    static constexpr std::array<std::string_view, 1> known{"member"};
    if (auto error = unknown(parameters, known))
        return *error;
    const std::string* const member = find(parameters, "member");
    if (member == nullptr)
        return Error{"parameter 'member' is missing: the name of the member to be explained"};
    return api::ExplainRequest{*member};
}

Result<Bytes> ring_name(const Parameters& parameters) {
    static constexpr std::array<std::string_view, 1> known{"ring"};
    if (auto error = unknown(parameters, known))
        return *error;
    const std::string* const ring = find(parameters, "ring");
    return ring != nullptr ? Bytes(*ring) : Bytes();
}

Result<api::RingRequest> ring_question(const Parameters& parameters, std::int64_t now_ns) {
    static constexpr std::array<std::string_view, 2> known{"at", "ring"};
    if (auto error = unknown(parameters, known))
        return *error;
    api::RingRequest request;
    if (const std::string* const ring = find(parameters, "ring"))
        request.ring = *ring;
    if (auto error = read_moment(parameters, now_ns, request))
        return *error;
    return request;
}

Result<WatchQuestion> watch_question(const Parameters& parameters, std::string_view last_event_id) {
    static constexpr std::array<std::string_view, 2> known{"from", "on"};
    if (auto error = unknown(parameters, known))
        return *error;
    WatchQuestion question;
    const Result<std::optional<std::uint64_t>> from = natural(parameters, "from");
    if (!from)
        return from.error();
    question.from = *from;
    const std::string* const on = find(parameters, "on");
    Result<hooks::Interest> interest = api::watch_interest(on != nullptr ? *on : std::string());
    if (!interest)
        return Error{"parameter 'on': " + interest.error().text};
    question.interest = *std::move(interest);
    // A reconnecting client resumes after its last event. This overrides `from` in the URL.
    if (const std::size_t colon = last_event_id.rfind(':'); colon != std::string_view::npos) {
        if (const auto seq = number(last_event_id.substr(colon + 1))) {
            question.from = *seq + 1;
            question.journal = last_event_id.substr(0, colon);
        }
    }
    return question;
}

std::optional<Error> nothing_asked(const Parameters& parameters) {
    return unknown(parameters, {});
}

api::ReadMembers chosen(const api::ReadMembers& all, const MembersQuestion& question) {
    api::ReadMembers some;
    some.index = all.index;
    std::copy_if(
        all.members.begin(), all.members.end(), std::back_inserter(some.members),
        [&](const api::ReadMember& member) {
            return (question.name.empty() || member.name == question.name) &&
                   (question.status.empty() || member.shown_status() == question.status ||
                    member.status == question.status) &&
                   std::all_of(question.tags.begin(), question.tags.end(), [&](const auto& tag) {
                       const auto found = member.tags.find(tag.first);
                       return found != member.tags.end() && found->second == tag.second;
                   });
        });
    return some;
}

std::string event_id(std::string_view journal, std::uint64_t seq) {
    return std::string(journal) + ":" + std::to_string(seq);
}

bool is_own_host(std::string_view host, const std::vector<std::string>& names) {
    if (Endpoint::parse(host, 1))
        return true;
    std::string name(host.substr(0, host.rfind(':')));
    std::transform(name.begin(), name.end(), name.begin(), [](char c) {
        return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    });
    return name == "localhost" || std::find(names.begin(), names.end(), name) != names.end();
}

}  // namespace muster::http
