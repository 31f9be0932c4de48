// QueryRecords collects the lines that the agent sends for the command `query`, and makes one
// response of them. Performs no I/O.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/frontends/api/protocol/messaging.h"
#include "agent/frontends/http/response.h"

namespace muster::http {

// The reply to `query` over HTTP.
struct QueryRecordsReply {
    std::optional<std::uint64_t> ltime = {};
    std::vector<api::QueryResponse> records = {};  // the last has the type "done"

    api::Fields fields() { return {{"LTime", ltime}, {"Records", records}}; }
};

class QueryRecords {
public:
    // Acks and responses beyond this are left out, and the last record counts them as lost.
    static constexpr std::size_t max_bytes = std::size_t{4} << 20;

    // Takes the next line, starting with the command's reply. Once that has failed or the query has
    // ended, returns the line for command_response().
    std::optional<std::string> add(std::string_view line);

private:
    QueryRecordsReply reply_;
    bool has_started_ = false;
    std::size_t bytes_ = 0;
    std::uint64_t lost_acks_ = 0;
    std::uint64_t lost_responses_ = 0;
};

}  // namespace muster::http
