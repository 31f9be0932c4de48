// Parses and validates the query parameters of each HTTP path. Performs no I/O.
//
// An unknown parameter is an error. Otherwise a misspelled filter would silently match everything.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/api/messages/history_messages.h"
#include "agent/api/messages/reply_reader.h"
#include "agent/api/messages/ring_messages.h"
#include "agent/hooks/event_set.h"
#include "agent/http/response.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::http {

struct MembersQuery {
    std::optional<api::MembersAtRequest> at;   // set to query a past view
    std::optional<std::uint64_t> after_index;  // wait until the view's index exceeds this
    Duration wait = std::chrono::seconds(30);  // timeout for that wait
    // Exact-match filters. An empty filter matches every member.
    Bytes name;
    Bytes status;
    std::vector<std::pair<Bytes, Bytes>> tags;

    bool has_filters() const { return !name.empty() || !status.empty() || !tags.empty(); }
};
inline constexpr Duration max_long_poll_wait = std::chrono::minutes(5);

struct WatchQuery {
    std::optional<std::uint64_t> from;  // nullopt: start with the next change
    Bytes journal;                      // the journal that `from` refers to; empty: the current one
    hooks::EventSet event_set;
};

// Each parser's error names the parameter, the problem and the accepted values.
Result<MembersQuery> parse_members_query(const QueryParams& parameters, std::int64_t now_ns);
Result<api::HistoryRequest> parse_history_query(const QueryParams& parameters, std::int64_t now_ns);
Result<api::ExplainRequest> parse_explain_query(const QueryParams& parameters);
Result<api::RingRequest> parse_ring_query(const QueryParams& parameters, std::int64_t now_ns);
Result<Bytes> parse_ring_name(const QueryParams& parameters);  // empty: the first ring
// `last_event_id` is the Last-Event-ID header of a reconnecting client, or empty.
Result<WatchQuery> parse_watch_query(const QueryParams& parameters, std::string_view last_event_id);
// Returns an error if there is any parameter. For paths that accept none.
std::optional<Error> check_no_params(const QueryParams& parameters);

// Returns the members that match the query's filters.
api::MembersReply filter_members(const api::MembersReply& all, const MembersQuery& query);

// Returns the ID of a server-sent event, "JOURNAL:SEQ".
std::string event_id(std::string_view journal, std::uint64_t seq);

// Returns true if the Host header is an IP address, localhost or one of `names`. This prevents DNS
// rebinding, where a foreign page reads the cluster through a visitor's browser.
bool is_allowed_host(std::string_view host, const std::vector<std::string>& names);

}  // namespace muster::http
