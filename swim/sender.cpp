#include "swim/sender.h"

#include "swim/base/assert.h"
#include "swim/formulas.h"
#include "swim/wire/message.h"

namespace muster::swim {

namespace {

// memberlist has no limit. This is far above what a healthy cluster queues, so it only cuts floods.
constexpr std::size_t member_queue_capacity = 65536;
constexpr std::size_t user_queue_capacity = 4096;  // docs/protocol/serf.md section 8.6

}  // namespace

Sender::Sender(const Config& config)
    : config_(config),
      members_(member_queue_capacity),
      users_{BroadcastQueue(user_queue_capacity), BroadcastQueue(user_queue_capacity),
             BroadcastQueue(user_queue_capacity)},
      recent_(config) {}

void Sender::set_member_population(std::size_t n) {
    member_limit_ = retransmit_limit(config_.retransmit_mult, n);
}

void Sender::set_user_population(std::size_t n) {
    user_limit_ = retransmit_limit(config_.retransmit_mult, n);
}

void Sender::broadcast(BytesView subject, BytesView message, std::uint64_t ticket, Output& out) {
    recent_.add_update(subject, message);
    push(members_, subject, message, ticket, out);
}

void Sender::withdraw(BytesView subject, Output& out) {
    members_.drop(subject, out.finished);
}

void Sender::broadcast_user(Tier tier, BytesView payload, std::uint64_t ticket, Output& out) {
    message_.assign(1, static_cast<char>(MessageType::User));
    message_ += payload;
    if (tier != Tier::Query)
        recent_.add_user(message_);
    push(users_[static_cast<std::size_t>(tier)], {}, message_, ticket, out);
}

void Sender::push(BroadcastQueue& queue, BytesView subject, BytesView message, std::uint64_t ticket,
                  Output& out) const {
    if (fits_gossip_packet(message)) {
        queue.push(subject, message, ticket, out.finished);
        return;
    }
    // The message fits no packet. It would stay queued forever and keep the gossip timer running.
    queue.drop(subject, out.finished);
    if (ticket != 0)
        out.finished.push_back(ticket);
}

void Sender::send(const Endpoint& to, std::span<const BytesView> messages, Fill fill, bool crc,
                  Output& out) {
    parts_.assign_range(messages);
    if (fill == Fill::Piggyback) {
        std::size_t size = compound_header_size + config_.packet_overhead;
        for (const BytesView message : messages)
            size += message.size();
        if (size < config_.packet_budget)
            collect(recipient(to), config_.packet_budget - size, BroadcastQueue::Round::Regular);
    }
    emit(to, crc, out);
    commit(out);
}

void Sender::send_user(const Endpoint& to, BytesView payload, Output& out) {
    message_.assign(1, static_cast<char>(MessageType::User));
    message_ += payload;
    parts_.assign(1, message_);
    emit(to, /*crc=*/false, out);
}

std::size_t Sender::gossip_budget() const {
    return config_.packet_budget - compound_header_size - config_.packet_overhead;
}

bool Sender::gossip(const Endpoint& to, bool crc, BroadcastQueue::Round round, Output& out) {
    return gossip(to, crc, round, recipient(to), out);
}

bool Sender::gossip_again(const Endpoint& to, bool crc, Output& out) {
    return gossip(to, crc, BroadcastQueue::Round::Regular, {}, out);
}

bool Sender::gossip(const Endpoint& to, bool crc, BroadcastQueue::Round round,
                    BroadcastQueue::Recipient recipient, Output& out) {
    parts_.clear();
    collect(recipient, gossip_budget(), round);
    if (parts_.empty())
        return false;
    emit(to, crc, out);
    commit(out);
    return true;
}

BroadcastQueue::Recipient Sender::recipient(const Endpoint& to) const {
    return {.id = short_hash(to), .others = recipient_count_ > 0 ? recipient_count_ - 1 : 0};
}

// Fills the packet with broadcasts. Membership updates go first, except in every fourth packet.
// Otherwise a mass start or heavy packet loss would produce more updates than gossip can carry, and
// would starve the layer above.
void Sender::collect(BroadcastQueue::Recipient recipient, std::size_t budget,
                     BroadcastQueue::Round round) {
    std::size_t used = 0;
    const auto take = [&](BroadcastQueue& queue, unsigned limit) {
        if (used + compound_part_overhead < budget) {
            used += queue.take(budget - used, compound_part_overhead, limit, round, recipient,
                               max_compound_parts, parts_);
        }
    };
    const bool members_first = packets_ % 4 != 0;
    if (members_first)
        take(members_, member_limit_);
    for (BroadcastQueue& queue : users_)
        take(queue, user_limit_);
    if (!members_first)
        take(members_, member_limit_);
}

void Sender::commit(Output& out) {
    members_.commit(member_limit_, out.finished);
    for (BroadcastQueue& queue : users_)
        queue.commit(user_limit_, out.finished);
}

void Sender::emit(const Endpoint& to, bool crc, Output& out) {
    MUSTER_ASSERT(!parts_.empty());
    const std::size_t offset = out.bytes.size();
    frame_packet(parts_, {.compress = config_.compression, .crc = crc}, out.bytes);
    out.datagrams.push_back({to, offset, out.bytes.size() - offset});
    for (const BytesView part : parts_)
        counts_.record(part);
    ++packets_;
    bytes_ += out.bytes.size() - offset;
}

void Sender::end_extra_round() {
    members_.end_extra_round();
    for (BroadcastQueue& queue : users_)
        queue.end_extra_round();
}

bool Sender::idle() const {
    bool empty = members_.empty();
    for (const BroadcastQueue& queue : users_)
        empty = empty && queue.empty();
    return empty;
}

bool Sender::has_new_items() const {
    bool found = members_.has_new_items();
    for (const BroadcastQueue& queue : users_)
        found = found || queue.has_new_items();
    return found;
}

bool Sender::fits_one_packet() const {
    std::size_t size = compound_header_size + config_.packet_overhead + members_.bytes() +
                       members_.size() * compound_part_overhead;
    for (const BroadcastQueue& queue : users_)
        size += queue.bytes() + queue.size() * compound_part_overhead;
    return size <= config_.packet_budget;
}

void Sender::check() const {
    members_.check();
    recent_.check();
    for (const BroadcastQueue& queue : users_)
        queue.check();
}

}  // namespace muster::swim
