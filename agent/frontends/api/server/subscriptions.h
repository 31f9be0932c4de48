// Subscriptions holds one connection's event streams and its log monitor.
//
// A slow client never delays the agent: records that do not fit are dropped and counted. The count
// is sent as soon as there is room again, except to Serf's clients, which have no such record.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>

#include "agent/frontends/api/server/event_filter.h"
#include "agent/frontends/api/server/pending_queries.h"
#include "agent/frontends/api/server/reply_sink.h"
#include "agent/frontends/api/server/stream_records.h"
#include "agent/platform/format/encoder.h"

namespace muster::api {

// Parses "trace", "debug", "info", "warn" or "err", ignoring case. Returns nullopt for other names.
std::optional<LogLevel> parse_log_level(std::string_view name);

class Subscriptions {
public:
    static constexpr std::size_t max_streams = 64;

    // These return the error for the client, or nullopt on success.
    std::optional<std::string_view> add_stream(std::uint64_t seq, const EventFilter& filter);
    std::optional<std::string_view> add_monitor(std::uint64_t seq, LogLevel level);
    // Removes the stream and the monitor that have this Seq, if any.
    void stop(std::uint64_t seq);
    bool empty() const { return streams_.empty() && !monitor_; }

    // These send the record to each matching subscription, and return how many were dropped.
    std::uint64_t deliver(EventRecord& record, format::Encoding encoding, ReplySink& sink);
    std::uint64_t deliver(MonitorRecord& record, format::Encoding encoding, ReplySink& sink);
    bool wants_ring_changes() const;
    bool wants_query(BytesView query) const;
    bool wants_user_event(BytesView name) const;
    // The queries that were delivered on this connection.
    PendingQueries& pending() { return pending_; }
    // Sends each subscription its count of dropped records. Call when the sink has room again.
    void report_losses(format::Encoding encoding, ReplySink& sink);

private:
    struct Subscription {
        EventFilter filter{};
        LogLevel level = LogLevel::Info;
        std::uint64_t lost = 0;
    };

    std::map<std::uint64_t, Subscription> streams_;
    PendingQueries pending_;
    std::optional<std::pair<std::uint64_t, Subscription>> monitor_;
};

}  // namespace muster::api
