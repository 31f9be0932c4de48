#include "agent/frontends/api/server/stream_records.h"

#include <ctime>
#include <memory>
#include <string>

#include "agent/frontends/api/protocol/member_record.h"
#include "agent/platform/format/escape.h"
#include "swim/base/hex.h"
#include "swim/base/lookup.h"

namespace muster::api {

namespace {

template <class Write>
SharedBytes encode_record(format::Encoding encoding, const Write& write) {
    auto bytes = std::make_shared<std::string>();
    write(*format::make_encoder(encoding, *bytes));
    return bytes;
}

void write_cause(format::Encoder& encoder, const swim::Cause& cause) {
    encoder.key("Cause");
    encoder.begin_map(3);
    encoder.text_field("By", cause.by);
    encoder.text_field("Kind", swim::to_string(cause.kind));
    encoder.text_list_field("Others", cause.others);
    encoder.end_map();
}

// Writes the body of each alternative of events::Event.
struct EventWriter {
    format::Encoder& encoder;
    const EventRecord::Context& context;
    const char* name;
    std::uint64_t query_id;

    void operator()(const MemberEvent& event) const {
        const bool extended = encoder.extended();
        encoder.begin_body(extended ? 6 : 2);
        if (extended)
            write_cause(encoder, event.cause);
        encoder.text_field("Event", name);
        if (extended) {
            encoder.text_field("From", cluster::to_string(event.from));
            encoder.uint_field("Index", event.index);
        }
        encoder.key("Members");
        encoder.begin_list(1);
        write_member(encoder,
                     {.name = event.name,
                      .endpoint = event.endpoint,
                      .tags = event.tags,
                      .versions = event.versions,
                      // Like Serf, report a reaped member with its last status.
                      .status = event.kind == MemberEvent::Kind::Reap ? event.from : event.to,
                      .suspect = event.kind == MemberEvent::Kind::Suspect,
                      .incarnation = event.incarnation,
                      .since_ns = std::nullopt,
                      .self = event.name == context.self,
                      .held_until_ns = std::nullopt});
        encoder.end_list();
        if (extended)
            encoder.integer_field("Time", context.wall_ns);
        encoder.end_body();
    }

    void operator()(const cluster::IncomingEvent& event) const {
        encoder.begin_body(encoder.extended() ? 6 : 5);
        encoder.boolean_field("Coalesce", event.coalesce);
        encoder.text_field("Event", name);
        encoder.uint_field("LTime", event.ltime);
        encoder.text_field("Name", event.name);
        encoder.payload_field("Payload", event.payload);
        if (encoder.extended())
            encoder.integer_field("Time", context.wall_ns);
        encoder.end_body();
    }

    void operator()(const cluster::IncomingQuery& query) const {
        const bool extended = encoder.extended();
        encoder.begin_body(extended ? 8 : 5);
        if (extended) {
            encoder.integer_field("Deadline",
                                  context.wall_ns + (query.deadline - context.now).count());
        }
        encoder.text_field("Event", name);
        encoder.uint_field("ID", query_id);
        encoder.uint_field("LTime", query.ltime);
        encoder.text_field("Name", query.name);
        encoder.payload_field("Payload", query.payload);
        if (extended) {
            encoder.text_field("Source", query.source);
            encoder.integer_field("Time", context.wall_ns);
        }
        encoder.end_body();
    }

    void operator()(const election::Event& event) const {
        encoder.begin_body(5);
        const auto cluster_id = static_cast<std::uint64_t>(event.cluster);
        encoder.key("ClusterID");
        cluster_id == 0 ? encoder.nil() : encoder.text(hex16(cluster_id));
        encoder.text_field("Event", name);
        encoder.text_field("Leader", event.leader);
        encoder.uint_field("Term", event.term);
        encoder.integer_field("Time", context.wall_ns);
        encoder.end_body();
    }

    void operator()(const events::RingChange& change) const {
        encoder.begin_body(7);
        encoder.text_field("After", hex16(change.after));
        encoder.text_field("Before", hex16(change.before));
        encoder.text_field("Event", name);
        encoder.uint_field("Members", change.members);
        encoder.key("Moved");
        change.moved ? encoder.float64(*change.moved) : encoder.nil();
        encoder.text_field("Ring", change.ring);
        encoder.integer_field("Time", context.wall_ns);
        encoder.end_body();
    }

    void operator()(const events::Reachability& reachability) const {
        encoder.begin_body(4);
        encoder.uint_field("Alive", reachability.alive);
        encoder.text_field("Event", name);
        encoder.uint_field("Known", reachability.known);
        encoder.integer_field("Time", context.wall_ns);
        encoder.end_body();
    }

    void operator()(const history::LockEvent& event) const {
        encoder.begin_body(6);
        encoder.text_field("Event", name);
        encoder.text_field("Name", event.name);
        encoder.text_field("Reason", event.reason);
        encoder.uint_field("Slot", event.slot);
        encoder.integer_field("Time", context.wall_ns);
        encoder.text_field("Token", std::to_string(event.token));
        encoder.end_body();
    }
};

// Formats a line as Serf's agent logs it: local time, level, text.
std::string serf_log_line(const LogRecord& record) {
    static constexpr const char* labels[] = {"[TRACE]", "[DEBUG]", "[INFO]", "[WARN]", "[ERR]"};
    const auto seconds = static_cast<std::time_t>(record.wall_ns / 1'000'000'000);
    std::tm local{};
    localtime_r(&seconds, &local);
    char time[32];
    const std::size_t size = std::strftime(time, sizeof time, "%Y/%m/%d %H:%M:%S ", &local);
    std::string line(time, size);
    line += labels[static_cast<int>(record.level)];
    line += ' ';
    return line += format::printable(record.text);
}

void write_log(format::Encoder& encoder, const LogRecord& record) {
    if (!encoder.extended()) {
        encoder.begin_body(1);
        encoder.text_field("Log", serf_log_line(record));
        return encoder.end_body();
    }
    encoder.begin_body(3);
    encoder.text_field("Level", log_level_name(record.level));
    encoder.text_field("Log", record.text);
    encoder.integer_field("Time", record.wall_ns);
    encoder.end_body();
}

}  // namespace

const SharedBytes& EventRecord::body(format::Encoding encoding, std::uint64_t query_id) {
    SharedBytes& bytes = bodies_[static_cast<std::size_t>(encoding)];
    if (!bytes || std::holds_alternative<cluster::IncomingQuery>(*event_)) {
        const std::optional<history::Kind> kind = events::kind_of(*event_);
        const char* name = kind ? history::to_string(*kind) : "query";
        bytes = encode_record(encoding, [&](format::Encoder& encoder) {
            std::visit(EventWriter{encoder, context_, name, query_id}, *event_);
        });
    }
    return bytes;
}

const SharedBytes& MonitorRecord::body(format::Encoding encoding) {
    SharedBytes& bytes = bodies_[static_cast<std::size_t>(encoding)];
    if (!bytes) {
        bytes =
            encode_record(encoding, [&](format::Encoder& encoder) { write_log(encoder, record_); });
    }
    return bytes;
}

SharedBytes lost_record(format::Encoding encoding, std::uint64_t count) {
    return encode_record(encoding, [count](format::Encoder& encoder) {
        encoder.begin_body(2);
        encoder.text_field("Event", "lost");
        encoder.uint_field("Lost", count);
        encoder.end_body();
    });
}

const char* log_level_name(LogLevel level) {
    return enum_name(level, {"trace", "debug", "info", "warn", "err"});
}

}  // namespace muster::api
