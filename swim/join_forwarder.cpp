#include "swim/join_forwarder.h"

#include "swim/membership.h"
#include "swim/wire/packet.h"

namespace muster::swim {

namespace {

constexpr std::size_t min_join_batch = 10;   // gossip is fast enough for fewer
constexpr std::size_t max_join_batch = 256;  // later joins rely on gossip and push/pull
// These three are relative to the gossip interval. With the `lan` profile, the quiet period is 50
// ms, a gap of 1 s starts a new batch, and 16 packets are sent every 2 ms (90 Mbit/s).
constexpr int quiet_periods_per_interval = 4;
constexpr int batch_gap_intervals = 5;
constexpr int bursts_per_interval = 100;
constexpr unsigned packets_per_burst = 16;  // a socket buffer holds about 90 packets

}  // namespace

void JoinForwarder::joined(TimePoint now, BytesView name) {
    if (config_.gossip_interval <= Duration::zero())
        return;
    if (joiners_.empty() || now - last_join_ > batch_gap_intervals * config_.gossip_interval) {
        joiners_.clear();
        quiet_period_ = config_.gossip_interval / quiet_periods_per_interval;
        due_ = never;
    }
    if (joiners_.size() == max_join_batch)
        return;
    joiners_.push_back({Bytes(name), joiners_.size() + 1});
    last_join_ = now;
    if (joiners_.size() >= min_join_batch)
        due_ = now + quiet_period_;
}

void JoinForwarder::tick(TimePoint now, Output& out) {
    if (now < due_)
        return;
    unsigned sent = 0;
    for (Joiner& joiner : joiners_) {
        while (forward_to(joiner, out)) {
            if (++sent == packets_per_burst) {
                due_ = now + config_.gossip_interval / bursts_per_interval;
                return;
            }
        }
    }
    due_ = never;
    // Back off, so that a trickle of joins does not cost a packet to every joiner each time.
    quiet_period_ *= 2;
}

const Member* JoinForwarder::find_alive(const Joiner& joiner) const {
    const Member* member = table_.find(joiner.name);
    const bool usable = member != nullptr && member->state == State::Alive && !member->unverified;
    return usable ? member : nullptr;
}

bool JoinForwarder::forward_to(Joiner& joiner, Output& out) {
    const Member* recipient = joiner.known < joiners_.size() ? find_alive(joiner) : nullptr;
    if (recipient == nullptr)
        return false;
    std::vector<Bytes> messages;
    std::size_t used = 0;
    for (; joiner.known < joiners_.size() && messages.size() < max_compound_parts; ++joiner.known) {
        const Member* later = find_alive(joiners_[joiner.known]);
        if (later == nullptr)
            continue;
        Bytes message;
        encode_alive(*later, message);
        const std::size_t size = message.size() + compound_part_overhead;
        if (size > sender_.gossip_budget())
            continue;  // too large for any packet; gossip drops it too
        if (used + size > sender_.gossip_budget())
            break;
        used += size;
        messages.push_back(std::move(message));
    }
    if (messages.empty())
        return false;
    const std::vector<BytesView> parts(messages.begin(), messages.end());
    sender_.send(recipient->endpoint, parts, Sender::Fill::Bare, recipient->understands_crc(), out);
    return true;
}

}  // namespace muster::swim
