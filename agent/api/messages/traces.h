// Traces as clients ask for them and read them, and as they are shown in JSON. The tree itself is
// agent/cluster/trace.h's. Read by the server, written by the cli.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/api/messages/value.h"
#include "swim/base/bytes.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::api {

struct TraceRequest {
    Duration timeout = Duration::zero();  // zero: as for any query
};
Result<TraceRequest> decode_trace(const Value& body);
void encode_body(const TraceRequest& request, std::string& out);

struct ReadTrace {
    struct Member {
        Bytes name = {};
        std::optional<Bytes> from = {};      // none: it is who asked, or it did not answer
        bool by_serf = false;                // `from` is an agent of Serf
        std::optional<Duration> after = {};  // at the latest; none: it did not answer
        std::uint64_t depth = 0;             // below who asked
        std::uint64_t sending = 1;           // which of the messages it answered
    };
    std::int64_t wall_ns = 0;     // when it was sent, since 1970
    std::vector<Member> members;  // each after the one that gave it the message
};
Result<ReadTrace> read_trace(const Value& body);
Result<std::vector<ReadTrace>> read_traces(const Value& body);

// A line a member.
std::string trace_json(const ReadTrace& trace);
// All in one object, the newest first.
std::string traces_json(const std::vector<ReadTrace>& traces);

}  // namespace muster::api
