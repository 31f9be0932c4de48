#include "swim/join_forwarder.h"

#include "swim/membership.h"
#include "swim/wire/packet.h"

namespace muster::swim {

namespace {

constexpr std::size_t smallest_crowd = 10;  // gossip is fast enough for fewer
constexpr std::size_t largest_crowd = 256;  // later joins rely on gossip and push/pull
// These three are relative to the gossip interval. With the `lan` profile, the quiet period is 50
// ms, a gap of 1 s starts a new batch, and 16 packets are sent every 2 ms (90 Mbit/s).
constexpr int lulls_per_interval = 4;
constexpr int crowds_apart = 5;
constexpr int bursts_per_interval = 100;
constexpr unsigned burst = 16;  // a socket buffer holds about 90 packets

}  // namespace

void Introductions::joined(TimePoint now, BytesView name) {
    if (config_.gossip_interval <= Duration::zero())
        return;
    if (newcomers_.empty() || now - last_ > crowds_apart * config_.gossip_interval) {
        newcomers_.clear();
        lull_ = config_.gossip_interval / lulls_per_interval;
        due_ = never;
    }
    if (newcomers_.size() == largest_crowd)
        return;
    newcomers_.push_back({Bytes(name), newcomers_.size() + 1});
    last_ = now;
    if (newcomers_.size() >= smallest_crowd)
        due_ = now + lull_;
}

void Introductions::tick(TimePoint now, Output& out) {
    if (now < due_)
        return;
    unsigned sent = 0;
    for (Newcomer& newcomer : newcomers_) {
        while (tell(newcomer, out)) {
            if (++sent == burst) {
                due_ = now + config_.gossip_interval / bursts_per_interval;
                return;
            }
        }
    }
    due_ = never;
    // Back off, so that a trickle of joins does not cost a packet to every joiner each time.
    lull_ *= 2;
}

const Member* Introductions::present(const Newcomer& newcomer) const {
    const Member* member = table_.find(newcomer.name);
    const bool is = member != nullptr && member->state == State::Alive && !member->doubted;
    return is ? member : nullptr;
}

bool Introductions::tell(Newcomer& newcomer, Output& out) {
    const Member* hearer = newcomer.knows < newcomers_.size() ? present(newcomer) : nullptr;
    if (hearer == nullptr)
        return false;
    std::vector<Bytes> messages;
    std::size_t used = 0;
    for (; newcomer.knows < newcomers_.size() && messages.size() < max_compound_parts;
         ++newcomer.knows) {
        const Member* later = present(newcomers_[newcomer.knows]);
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
    sender_.send(hearer->endpoint, parts, Sender::Fill::Bare, hearer->understands_crc(), out);
    return true;
}

}  // namespace muster::swim
