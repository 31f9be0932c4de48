// Fetches the broadcasts that gossip did not deliver to this node, and answers the same requests
// from other members (docs/internals/repair.md).
//
//     offer with unknown IDs -> Want -> Give
//                               Want three times without a Give -> push/pull
//
// Offers arrive in pings and acks, and come from the peer's RecentBroadcasts. Only a peer that has
// made an offer is sent a Want, so Serf agents never get one. The messages in a Give are handled as
// ordinary gossip. At most one request is outstanding, and no timer runs without one. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "swim/base/token_bucket.h"
#include "swim/config.h"
#include "swim/member_table.h"
#include "swim/membership.h"
#include "swim/mtu_check.h"
#include "swim/push_pull.h"
#include "swim/repair_status.h"
#include "swim/sender.h"
#include "swim/slowdown.h"
#include "swim/wire/repair_messages.h"

namespace muster::swim {

class Repair {
public:
    Repair(const Config& config, const MemberTable& table, const Membership& membership,
           Sender& sender, PushPull& push_pull, const Slowdown& slowdown,
           SequenceNumbers& sequences);

    // How an offer arrived. Probes use a stream only when UDP has failed.
    enum class Path : std::uint8_t { Packet, Stream };
    // Handles the IDs in a ping or ack from the member `peer`.
    void handle_offer(TimePoint now, BytesView peer, BytesView have, Path path, Output& out);
    // Handles a Want or a Give. Returns false if the payload cannot be decoded.
    bool handle_message(TimePoint now, BytesView payload, Output& out);
    void handle_ack(std::uint32_t sequence) { mtu_check_.ack(sequence); }
    // Looks for the outcome of the fallback push/pull in `out`. Call after every input.
    void observe_fallback(TimePoint now, Output& out);

    void tick(TimePoint now, Output& out);
    TimePoint next_deadline() const { return missing_.empty() ? never : next_want_; }

    RepairStatus status(TimePoint now) const;

private:
    struct Fallback {
        StreamId stream;
        Bytes peer;
        MessageIds missing;
        bool finished = false;
    };

    const Member* find_live_peer(BytesView name) const;
    void remove_known(MessageIds& ids) const;
    void send_want(const Member& peer, Output& out);
    void handle_want(TimePoint now, const Want& want, Output& out);
    void handle_give(TimePoint now, const Give& give, Output& out);
    bool start_fallback(TimePoint now, const Member& peer, const MessageIds& ids, Output& out);
    void note_repair(TimePoint now, BytesView peer, std::size_t count, Output& out);

    const Config& config_;
    const MemberTable& table_;
    const Membership& membership_;
    Sender& sender_;
    PushPull& push_pull_;
    const Slowdown& slowdown_;
    MtuCheck mtu_check_;

    // The outstanding request.
    MessageIds missing_;  // empty if there is none
    Bytes peer_;
    unsigned unanswered_wants_ = 0;
    TimePoint next_want_{};

    std::optional<Fallback> fallback_;  // the latest one
    TokenBucket give_limit_;
    RepairCounts counts_;
    MessageIds ids_;  // decoding buffer
};

}  // namespace muster::swim
