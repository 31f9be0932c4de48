// Support for `muster trace`: encodes the response to the trace query, and builds the propagation
// tree from the responses (docs/protocol/serf.md section 8.7).
//
// No clocks are compared across hosts. Each agent reports how long it held the query before it
// responded. The origin measures the time from sending the query to receiving that response. The
// difference is an upper bound for when the query reached member m:
//
//     after(m) = response(m) - sent - held(m)
//
// The bound is then lowered to after(n) for any n that got the query from m. It overestimates by
// the response's transit time, which cannot be measured. Pure.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "swim/base/bytes.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::cluster {

// An agent's response to the trace query.
struct TraceResponse {
    Bytes from;       // sender of the first copy: its name, or its address if unknown
    Duration held{};  // time since that copy arrived, rounded down to microseconds

    bool operator==(const TraceResponse&) const = default;
};
Bytes encode_trace(const TraceResponse& response);
// On failure, the error names the field and the expected and actual values.
Result<TraceResponse> decode_trace(BytesView payload);

// One agent in the tree.
struct TraceNode {
    Bytes member;
    std::optional<Bytes> from;      // nullopt for the origin and for agents that did not respond
    bool by_serf = false;           // `from` is a Serf agent, which does not report its own source
    std::optional<Duration> after;  // nullopt if it did not respond
    std::size_t depth = 0;          // 0 for the origin
    unsigned sending = 1;           // the attempt that it responded to, counted from 1

    bool operator==(const TraceNode&) const = default;
};

// Collects the responses to one trace.
class Trace {
public:
    using Names = std::set<Bytes, std::less<>>;
    // `musterds` are the members that are expected to respond. `serfs` never respond.
    Trace(Bytes origin, Names musterds, Names serfs);

    // Records that the query is being sent. Call again when resending it to agents that did not
    // respond.
    void send(TimePoint now);
    // Records a response, even from an unexpected member. Duplicate and malformed responses are
    // ignored.
    void add_response(TimePoint now, BytesView from, BytesView payload);
    const Names& silent() const { return silent_; }
    // Returns each agent once, in depth-first order from the origin. An agent whose source is not
    // in the tree is listed at depth 1.
    std::vector<TraceNode> tree() const;

private:
    struct Hop {
        Bytes from;
        Duration after{};
        unsigned sending = 1;
    };
    using Hops = std::map<Bytes, Hop, std::less<>>;
    static void tighten(Hops& hops);
    TraceNode describe(const Hops& hops, const Bytes& member, std::size_t depth) const;

    Bytes origin_;
    Names silent_;
    Names serfs_;
    TimePoint sent_{};
    unsigned attempts_ = 0;
    Hops hops_;
};

}  // namespace muster::cluster
