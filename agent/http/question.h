// What a client of HTTP may ask about the cluster, out of a path and its parameters. Pure.
//
// A parameter that the path does not know is an error, as an unknown key of a configuration is: a
// filter with a slip in its name would be answered with everything.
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
#include "agent/http/answer.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::http {

struct MembersQuestion {
    std::optional<api::MembersAtRequest> at;   // as they were
    std::optional<std::uint64_t> after_index;  // the view once its index is beyond this one
    Duration wait = std::chrono::seconds(30);  // and so long for that, at most
    // Only these; empty: all. Exactly, as they are shown.
    Bytes name;
    Bytes status;
    std::vector<std::pair<Bytes, Bytes>> tags;

    bool filters() const { return !name.empty() || !status.empty() || !tags.empty(); }
};
inline constexpr Duration longest_wait = std::chrono::minutes(5);

struct WatchQuestion {
    std::optional<std::uint64_t> from;  // none: from now on
    Bytes journal;                      // whose numbers these are; empty: the present one's
    hooks::Interest interest;
};

// Each: the error names the parameter, what is wrong with it, and what it may be.
Result<MembersQuestion> members_question(const Parameters& parameters, std::int64_t now_ns);
Result<api::HistoryRequest> history_question(const Parameters& parameters, std::int64_t now_ns);
Result<api::ExplainRequest> explain_question(const Parameters& parameters);
Result<api::RingRequest> ring_question(const Parameters& parameters, std::int64_t now_ns);
Result<Bytes> ring_name(const Parameters& parameters);  // empty: the first one
// `last_event_id`: what a client that comes again has heard last; empty: nothing.
Result<WatchQuestion> watch_question(const Parameters& parameters, std::string_view last_event_id);
// REQUIRES: a path without parameters.
std::optional<Error> nothing_asked(const Parameters& parameters);

// Those that a question is for.
api::ReadMembers chosen(const api::ReadMembers& all, const MembersQuestion& question);

// The id of a record of `watch`: the journal's, and the number of the change.
std::string event_id(std::string_view journal, std::uint64_t seq);

// Whether a request may come for this host, by its Host header: addresses, localhost, and `names`.
// A page of somebody else's that has a name for this address must not read the cluster through the
// browser of whoever looks at it.
bool is_own_host(std::string_view host, const std::vector<std::string>& names);

}  // namespace muster::http
