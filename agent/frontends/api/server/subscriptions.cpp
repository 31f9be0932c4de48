#include "agent/frontends/api/server/subscriptions.h"

#include <algorithm>
#include <utility>

#include "agent/frontends/api/protocol/errors.h"
#include "swim/base/ascii.h"

namespace muster::api {

namespace {

void send_record(std::uint64_t seq, const SharedBytes& body, format::Encoding encoding,
                 ReplySink& sink) {
    std::string header;
    format::make_encoder(encoding, header)->header({.seq = seq}, /*body_follows=*/true);
    sink.send(header, body);
}

// Sends the count of dropped records, if there is one, and resets it.
void report_loss(std::uint64_t seq, std::uint64_t& lost, format::Encoding encoding,
                 ReplySink& sink) {
    const std::uint64_t count = std::exchange(lost, 0);
    if (count != 0 && encoding != format::Encoding::Serf)
        send_record(seq, lost_record(encoding, count), encoding, sink);
}

// Returns true if the caller may send a record. Otherwise counts the record in `lost`.
bool admit_record(std::uint64_t seq, std::uint64_t& lost, format::Encoding encoding,
                  ReplySink& sink) {
    if (sink.congested()) {
        ++lost;
        return false;
    }
    report_loss(seq, lost, encoding, sink);
    return true;
}

}  // namespace

std::optional<LogLevel> parse_log_level(std::string_view name) {
    const std::string wanted = ascii::lowercase(name);
    for (const LogLevel level :
         {LogLevel::Trace, LogLevel::Debug, LogLevel::Info, LogLevel::Warn, LogLevel::Err}) {
        if (wanted == log_level_name(level))
            return level;
    }
    return std::nullopt;
}

std::optional<std::string_view> Subscriptions::add_stream(std::uint64_t seq,
                                                          const EventFilter& filter) {
    if (streams_.size() >= max_streams)
        return "Too many streams on this connection";
    if (!streams_.try_emplace(seq, Subscription{.filter = filter}).second)
        return errors::duplicate_stream;
    return std::nullopt;
}

std::optional<std::string_view> Subscriptions::add_monitor(std::uint64_t seq, LogLevel level) {
    if (monitor_)
        return errors::duplicate_monitor;
    monitor_.emplace(seq, Subscription{.level = level});
    return std::nullopt;
}

void Subscriptions::stop(std::uint64_t seq) {
    streams_.erase(seq);
    if (monitor_ && monitor_->first == seq)
        monitor_.reset();
}

std::uint64_t Subscriptions::deliver(EventRecord& record, format::Encoding encoding,
                                     ReplySink& sink) {
    const auto* query = std::get_if<cluster::IncomingQuery>(&record.event());
    std::uint64_t dropped = 0;
    for (auto& [seq, stream] : streams_) {
        if (!stream.filter.matches(record.event()))
            continue;
        if (!admit_record(seq, stream.lost, encoding, sink)) {
            ++dropped;
            continue;
        }
        // A dropped query gets no ID, because the client cannot respond to it.
        const std::uint64_t query_id = query != nullptr ? pending_.add(query->handle) : 0;
        send_record(seq, record.body(encoding, query_id), encoding, sink);
    }
    return dropped;
}

std::uint64_t Subscriptions::deliver(MonitorRecord& record, format::Encoding encoding,
                                     ReplySink& sink) {
    if (!monitor_ || record.level() < monitor_->second.level)
        return 0;
    if (!admit_record(monitor_->first, monitor_->second.lost, encoding, sink))
        return 1;
    send_record(monitor_->first, record.body(encoding), encoding, sink);
    return 0;
}

bool Subscriptions::wants_ring_changes() const {
    return std::ranges::any_of(streams_, [](const auto& stream) {
        return stream.second.filter.contains(history::Kind::Ring);
    });
}

bool Subscriptions::wants_query(BytesView query) const {
    return std::ranges::any_of(streams_, [query](const auto& stream) {
        return stream.second.filter.contains_query(query);
    });
}

bool Subscriptions::wants_user_event(BytesView name) const {
    return std::ranges::any_of(streams_, [name](const auto& stream) {
        return stream.second.filter.contains_user_event(name);
    });
}

void Subscriptions::report_losses(format::Encoding encoding, ReplySink& sink) {
    for (auto& [seq, stream] : streams_)
        report_loss(seq, stream.lost, encoding, sink);
    if (monitor_)
        report_loss(monitor_->first, monitor_->second.lost, encoding, sink);
}

}  // namespace muster::api
