// Pinger builds and sends the pings of all components, so that Slowdown can measure every ack. The
// components keep track of the acks that they expect, and report losses to loss_rate(). Pure.
#pragma once

#include <cstdint>

#include "swim/config.h"
#include "swim/loss_rate.h"
#include "swim/membership.h"
#include "swim/sender.h"
#include "swim/sequence_numbers.h"
#include "swim/slowdown.h"

namespace muster::swim {

class Pinger {
public:
    Pinger(const Config& config, const Membership& membership, Sender& sender, Slowdown& slowdown,
           SequenceNumbers& sequences)
        : config_(config),
          membership_(membership),
          sender_(sender),
          slowdown_(slowdown),
          sequences_(sequences) {}

    std::uint32_t next_sequence() { return sequences_.next_sequence(); }
    LossRate& loss_rate() { return loss_rate_; }

    // Sends a ping that only a member called `name` acks. `have` is an offer (swim/repair.h).
    void ping(TimePoint now, std::uint32_t sequence, BytesView name, const Endpoint& to,
              Output& out, Sender::Fill fill = Sender::Fill::Bare, BytesView have = {});
    // Sends a ping together with this node's suspicion of the member, so that it can refute at
    // once.
    void ping_suspect(TimePoint now, std::uint32_t sequence, const Member& member, Output& out,
                      BytesView have = {});
    // Sends this node's leave together with a ping. The ping does not name its sender, because a
    // member starts a push/pull when it is pinged by a node that it does not list as live.
    void ping_with_leave(TimePoint now, std::uint32_t sequence, const Member& member, Output& out);
    // Asks the member at `relay` to ping the member `name` at `target`.
    void ping_indirectly(std::uint32_t sequence, BytesView name, const Endpoint& target,
                         const Endpoint& relay, bool nack, Sender::Fill fill, Output& out);

    bool can_use_stream(const Versions& versions) const {
        return config_.stream_pings && versions.protocol_max >= version_with_stream_ping;
    }
    // Sends a ping over TCP. REQUIRES: can_use_stream() for the member's versions
    StreamId ping_stream(std::uint32_t sequence, BytesView name, const Endpoint& to, BytesView have,
                         TimePoint deadline, Output& out);

private:
    Source source() const;
    void encode_ping(std::uint32_t sequence, BytesView name, BytesView have);

    const Config& config_;
    const Membership& membership_;
    Sender& sender_;
    Slowdown& slowdown_;
    SequenceNumbers& sequences_;
    LossRate loss_rate_;
    Bytes ping_, update_;  // encoding buffers
};

}  // namespace muster::swim
