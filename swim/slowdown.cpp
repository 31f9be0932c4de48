#include "swim/slowdown.h"

#include <algorithm>

namespace muster::swim {

namespace {

constexpr std::size_t late_members_needed = 3;
constexpr int intervals_per_step = 2;

}  // namespace

void Slowdown::note_ping(TimePoint now, std::uint32_t sequence, const Endpoint& to) {
    pings_[sequence % pings_.size()] = {sequence, short_hash(to.plain()), now};
}

std::optional<Duration> Slowdown::note_ack(TimePoint now, std::uint32_t sequence,
                                           const Endpoint& from, std::size_t peers) {
    SentPing& ping = pings_[sequence % pings_.size()];
    if (ping.sequence != sequence || ping.member != short_hash(from.plain()))
        return std::nullopt;
    ping.sequence = 0;
    note_round_trip(now, ping.member, now - ping.at, peers);
    return now - ping.at;
}

void Slowdown::note_round_trip(TimePoint now, std::uint32_t member, Duration round_trip,
                               std::size_t peers) {
    if (!config_.slow_down || round_trip <= config_.probe_timeout) {
        late_.clear();
        return;
    }
    if (late_.empty())
        late_since_ = now;
    last_late_ = now;
    std::erase_if(late_, [&](const LateAck& ack) { return ack.member == member; });
    if (late_.size() == late_members_needed)
        late_.erase(late_.begin());
    late_.push_back({member, round_trip});
    if (late_.size() >= std::clamp<std::size_t>(peers, 2, late_members_needed) &&
        now - late_since_ >= config_.interval()) {
        Duration shortest = Duration::max();
        for (const LateAck& ack : late_)
            shortest = std::min(shortest, ack.round_trip);
        raise(now, shortest);
    }
    // The next measurement may be a stretched probe away.
    next_step_ = std::max(next_step_, now + scale(config_.interval()));
}

// One short pause, as for a snapshot of a virtual machine, says nothing about the time after it.
// After a pause that outlasts a suspicion, this node has much to catch up on and must not flood the
// link.
bool Slowdown::note_stall(TimePoint now, Duration lag) {
    const bool is_repeated = now - lag < last_stall_ + max_factor * config_.interval();
    const bool slows_down = is_repeated || lag > config_.interval() * config_.suspicion_mult;
    if (slows_down)
        raise(now, lag);
    last_stall_ = now;
    return slows_down;
}

// Makes the probe timeout at least twice as long as `delay`.
void Slowdown::raise(TimePoint now, Duration delay) {
    const auto needed = static_cast<unsigned>(
        std::min<Duration::rep>(2 * delay / config_.probe_timeout + 1, max_factor));
    if (config_.slow_down && needed >= factor_) {
        factor_ = needed;
        next_step_ = now + intervals_per_step * config_.interval();
    }
}

bool Slowdown::expects_late_acks(TimePoint now) const {
    return factor_ > 1 || (!late_.empty() && now - last_late_ < max_factor * config_.probe_timeout);
}

void Slowdown::tick(TimePoint now) {
    while (factor_ > 1 && now >= next_step_) {
        --factor_;
        next_step_ += intervals_per_step * config_.interval();
    }
}

}  // namespace muster::swim
