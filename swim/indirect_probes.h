// Relays indirect probes for other members. It pings the target and forwards the ack to the
// requester, or sends a nack if no ack arrives (docs/protocol/memberlist.md sections 8.1 and 8.6).
//
// A member that probes or suspects a target that is known to be dead has missed the verdict. It
// gets the verdict once our own ping has gone unanswered too, and only if the target has not
// returned meanwhile. A stale verdict is therefore never passed on.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "swim/config.h"
#include "swim/delegate.h"
#include "swim/output.h"
#include "swim/pinger.h"
#include "swim/sender.h"
#include "swim/slowdown.h"

namespace muster::swim {

class IndirectProbes {
public:
    IndirectProbes(const Config& config, const Delegate& delegate, Sender& sender, Pinger& pinger,
                   const Slowdown& slowdown);

    // Relays a probe. `verdict` is a dead or suspect message about its target, or empty.
    void request(TimePoint now, const Endpoint& from, const IndirectPing& request,
                 Duration round_trip, Bytes verdict, Output& out);
    // Pings the member `name` at `target`, and sends `verdict` to `requester` unless it acks.
    void answer_suspicion(TimePoint now, const Endpoint& requester, BytesView name,
                          const Endpoint& target, Bytes verdict, Output& out);
    // Forwards the ack and returns true if it belongs to a relayed ping.
    bool ack(TimePoint now, const Ack& ack, Output& out);

    void tick(TimePoint now, Output& out);
    TimePoint next_deadline() const;

private:
    struct Relay {
        std::uint32_t sequence = 0;                       // of our ping
        std::optional<std::uint32_t> requester_sequence;  // of the requester's probe, if any
        Endpoint requester;
        bool nack = false;
        TimePoint nack_at{};
        TimePoint expires{};
        Bytes verdict;       // sent when the relay expires
        Bytes subject = {};  // the departed member whose return cancels the verdict
    };

    void start(TimePoint now, Relay relay, BytesView name, const Endpoint& target, Output& out);

    const Config& config_;
    const Delegate& delegate_;
    Sender& sender_;
    Pinger& pinger_;
    const Slowdown& slowdown_;
    std::vector<Relay> relays_;
    Bytes message_;
};

// Returns the address to reply to: the message's Source if it is complete, otherwise `from`.
Endpoint reply_address(const Source& source, const Endpoint& from);

}  // namespace muster::swim
