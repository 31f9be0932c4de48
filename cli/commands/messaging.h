// The commands `event`, `query` and `reachability`.
#pragma once

#include <string>
#include <vector>

#include "agent/frontends/api/protocol/messaging.h"
#include "cli/command.h"

namespace muster::cli {

void add_messaging_commands(CommandTable& table);

std::string sent_event_text(const Bytes& name, const api::LtimeReply& reply);

// The records that this client has received. A Serf agent does not count them.
struct QueryCounts {
    std::uint64_t acks = 0;
    std::uint64_t responses = 0;
};
// These format one record of a query. The last record becomes a summary of `counts`.
std::string query_record_text(const api::QueryResponse& record, const QueryCounts& counts,
                              bool wants_acks);
std::string query_record_json(const api::QueryResponse& record, const QueryCounts& counts);

struct Reachability {
    std::size_t total = 0;  // members of any status
    std::vector<Bytes> live = {};
    std::vector<Bytes> acks = {};
    std::size_t left = 0;  // members that have left

    // Returns true if fewer than half of the members that have not left responded.
    bool is_cut_off() const { return 2 * acks.size() < total - left; }
};
std::string reachability_text(const Reachability& result);
std::string reachability_json(const Reachability& result);

}  // namespace muster::cli
