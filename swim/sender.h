// Builds outgoing packets and piggybacks queued broadcasts on them (docs/protocol/memberlist.md
// sections 1.3, 1.7, 9.1, 9.2).
//
// Owns the broadcast queues for membership updates and for Serf's intents, queries and user events.
// Serf's queues have priority in every fourth packet.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <vector>

#include "swim/base/bytes.h"
#include "swim/base/endpoint.h"
#include "swim/broadcast_queue.h"
#include "swim/config.h"
#include "swim/output.h"
#include "swim/recent_broadcasts.h"
#include "swim/wire/packet.h"

namespace muster::swim {

// The queues of the layer above, in the order in which they fill a packet (docs/protocol/serf.md
// section 8.6).
enum class Tier : std::uint8_t { Intent = 0, Query = 1, Event = 2 };
inline constexpr std::size_t tier_count = 3;

class Sender {
public:
    explicit Sender(const Config& config);

    // Set the cluster sizes that determine the retransmit limits: the entries in the member table,
    // and the members known to the layer above.
    void set_member_population(std::size_t n);
    void set_user_population(std::size_t n);
    // Sets the number of possible gossip recipients, excluding this node.
    void set_recipient_count(std::size_t n) { recipient_count_ = n; }

    // Queues an update about `subject`, replacing any queued update about it. A message that is too
    // large for a gossip packet is never sent and finishes immediately.
    void broadcast(BytesView subject, BytesView message, std::uint64_t ticket, Output& out);
    // Drops the queued update about `subject`, if there is one.
    void withdraw(BytesView subject, Output& out);
    // Like broadcast(), but queues a user message and replaces nothing. `payload` excludes the type
    // byte.
    void broadcast_user(Tier tier, BytesView payload, std::uint64_t ticket, Output& out);

    enum class Fill : std::uint8_t { Piggyback, Bare };
    // Sends `messages` to one member in a single packet, with piggybacked broadcasts if `fill`
    // allows.
    // REQUIRES: there is at least one message, and no more than fit into a compound message.
    void send(const Endpoint& to, std::span<const BytesView> messages, Fill fill, bool crc,
              Output& out);

    // Sends a user message in a packet of its own. `payload` excludes the type byte.
    void send_user(const Endpoint& to, BytesView payload, Output& out);

    // Sends one packet of broadcasts. Returns false if no queued broadcast is eligible for this
    // recipient and round.
    bool gossip(const Endpoint& to, bool crc, BroadcastQueue::Round round, Output& out);
    // Like gossip() in a regular round, but includes broadcasts that were already sent to `to`.
    bool gossip_again(const Endpoint& to, bool crc, Output& out);
    void end_extra_round();

    // Returns the bytes available in a gossip packet. Each message also uses
    // compound_part_overhead.
    std::size_t gossip_budget() const;
    bool fits_gossip_packet(BytesView message) const {
        return message.size() + compound_part_overhead <= gossip_budget();
    }
    bool idle() const;
    bool has_new_items() const;
    // Returns true if all queued broadcasts would fit into one packet.
    bool fits_one_packet() const;
    std::size_t queued(Tier tier) const { return users_[static_cast<std::size_t>(tier)].size(); }
    std::size_t queued() const { return members_.size(); }
    std::uint64_t backlog(Tier tier) const {
        return users_[static_cast<std::size_t>(tier)].backlog();
    }
    // See BroadcastQueue::packets_to_finish().
    std::size_t packets_to_finish(Tier tier, std::size_t count) const {
        return users_[static_cast<std::size_t>(tier)].packets_to_finish(
            count, gossip_budget(), compound_part_overhead, user_limit_, max_compound_parts);
    }
    std::uint64_t packets() const { return packets_; }
    std::uint64_t bytes() const { return bytes_; }
    const MessageCounts& counts() const { return counts_; }
    RecentBroadcasts& recent() { return recent_; }
    const RecentBroadcasts& recent() const { return recent_; }
    void check() const;

private:
    void push(BroadcastQueue& queue, BytesView subject, BytesView message, std::uint64_t ticket,
              Output& out) const;
    bool gossip(const Endpoint& to, bool crc, BroadcastQueue::Round round,
                BroadcastQueue::Recipient recipient, Output& out);
    void collect(BroadcastQueue::Recipient recipient, std::size_t budget,
                 BroadcastQueue::Round round);
    BroadcastQueue::Recipient recipient(const Endpoint& to) const;
    void commit(Output& out);
    void emit(const Endpoint& to, bool crc, Output& out);

    const Config& config_;
    BroadcastQueue members_;
    std::array<BroadcastQueue, tier_count> users_;
    RecentBroadcasts recent_;
    unsigned member_limit_ = 0;
    unsigned user_limit_ = 0;
    std::size_t recipient_count_ = 0;
    std::vector<BytesView> parts_;  // messages of the packet being built
    Bytes message_;                 // one user message with its type byte
    std::uint64_t packets_ = 0;
    std::uint64_t bytes_ = 0;
    MessageCounts counts_;
};

}  // namespace muster::swim
