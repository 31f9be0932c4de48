// Commands that trace the path of a gossip message through the cluster
// (agent/core/cluster/queries/trace.h).
#pragma once

#include "agent/frontends/api/protocol/command.h"

namespace muster::api {

struct TraceRequest {
    Duration timeout = {};  // zero selects the default query timeout

    Fields fields() { return {{"Timeout", timeout}}; }
};

struct TraceReply {
    struct Member {
        Bytes name = {};
        std::optional<Bytes> from = {};      // nullopt for the origin and for a silent member
        bool by_serf = false;                // `from` is a Serf agent
        std::optional<Duration> after = {};  // an upper bound; nullopt for a silent member
        std::uint64_t depth = 0;             // hops from the origin
        std::uint64_t sending = 1;           // the attempt that it responded to

        Fields fields() {
            return {{"Member", "member", name},     {"From", "from", from},
                    {"BySerf", "by_serf", by_serf}, {"After", "after_ms", after},
                    {"Depth", "depth", depth},      {"Sending", "sending", sending}};
        }
    };
    std::int64_t wall_ns = 0;          // when the message was sent
    std::vector<Member> members = {};  // each follows the member that passed the message to it

    Fields fields() {
        return {{"Time", "time", wall_ns, Field::Timestamp}, {"Members", "members", members}};
    }
};

struct TracesReply {
    std::vector<TraceReply> traces = {};  // the newest first

    Fields fields() { return {{"Traces", "traces", traces}}; }
};

namespace commands {
inline constexpr Command<TraceRequest, TraceReply> trace{"trace", Write};
inline constexpr Command<NoBody, TracesReply> traces{"traces", Read};
}  // namespace commands

}  // namespace muster::api
