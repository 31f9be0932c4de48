// The records that streams and monitors send. One record may go to many connections, so its body is
// encoded at most once per encoding. Encoding::Serf has exactly the fields of docs/protocol/rpc.md
// section 4; the other encodings add muster's.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "agent/features/events/event.h"
#include "agent/frontends/api/server/reply_sink.h"
#include "agent/platform/format/encoder.h"
#include "swim/base/notice.h"

namespace muster::api {

class EventRecord {
public:
    struct Context {
        std::int64_t wall_ns = 0;  // the current Unix time
        TimePoint now = {};        // the same instant on the node's clock
        BytesView self = {};       // this agent's name
    };

    // REQUIRES: `event` and the text of `context.self` outlive the record.
    EventRecord(const events::Event& event, const Context& context)
        : event_(&event), context_(context) {}
    EventRecord(const events::Event&& event, const Context& context) = delete;

    const events::Event& event() const { return *event_; }
    // Returns the encoded body. `query_id` is the ID under which the client may respond, if the
    // event is a query. It differs for every stream, so the body of a query is never shared.
    const SharedBytes& body(format::Encoding encoding, std::uint64_t query_id = 0);

private:
    const events::Event* event_;
    Context context_;
    std::array<SharedBytes, format::encoding_count> bodies_;
};

struct LogRecord {
    LogLevel level = LogLevel::Info;
    std::int64_t wall_ns = 0;  // Unix time
    std::string_view text;
};

class MonitorRecord {
public:
    // REQUIRES: `record.text` outlives this object.
    explicit MonitorRecord(const LogRecord& record) : record_(record) {}

    LogLevel level() const { return record_.level; }
    const SharedBytes& body(format::Encoding encoding);

private:
    LogRecord record_;
    std::array<SharedBytes, format::encoding_count> bodies_;
};

// Returns the body that stands in for `count` dropped records. REQUIRES: `encoding` is not Serf.
SharedBytes lost_record(format::Encoding encoding, std::uint64_t count);

// Returns Serf's name for the level: "trace", "debug", "info", "warn" or "err".
const char* log_level_name(LogLevel level);

}  // namespace muster::api
