#include "swim/gossip.h"

#include <algorithm>

namespace muster::swim {

namespace {

// An extra round waits this long to batch further broadcasts. It is still sent within 1 ms.
constexpr Duration extra_delay = std::chrono::microseconds(500);
constexpr Duration first_spacing = std::chrono::milliseconds(20);
// A round gives up after this many members for which there was nothing to send. A broadcast
// remembers only four recipients, so this is reached only when members share an endpoint.
constexpr unsigned max_empty_attempts = 8;

}  // namespace

Gossip::Gossip(const Config& config, MemberTable& table, Sender& sender, const Slowdown& slowdown,
               Random& random)
    : config_(config),
      table_(table),
      sender_(sender),
      slowdown_(slowdown),
      random_(random),
      spacing_(first_spacing) {}

void Gossip::start(TimePoint now) {
    started_ = config_.gossip_interval > Duration::zero();
    if (started_) {
        cursor_ = random_.next() >> 32U;
        phase_ = now + random_.below(config_.gossip_interval);
        last_extra_ = now - config_.gossip_interval * 2;
    }
}

TimePoint Gossip::next_phase(TimePoint after) const {
    if (after < phase_)
        return phase_;
    return phase_ + ((after - phase_) / config_.gossip_interval + 1) * config_.gossip_interval;
}

void Gossip::update_timers(TimePoint now) {
    if (!started_ || sender_.idle() || table_.size() < 2) {
        next_tick_ = never;
        next_extra_ = never;
        return;
    }
    if (next_tick_ == never)
        next_tick_ = next_phase(now);
    if (config_.broadcast_at_once && next_extra_ == never && sender_.has_new_items()) {
        if (now - last_extra_ > config_.gossip_interval)
            spacing_ = first_spacing;
        next_extra_ = std::max(now + extra_delay, last_extra_ + spacing_);
    }
}

void Gossip::tick(TimePoint now, Output& out) {
    if (now >= next_extra_) {
        next_extra_ = never;
        // Skip the extra round if the queues exceed one packet or the network is congested. The
        // regular ticks spread that load.
        if (sender_.fits_one_packet() && slowdown_.factor() == 1) {
            round(now, BroadcastQueue::Round::Extra, out);
            last_extra_ = now;
            spacing_ = std::min(spacing_ * 2, config_.gossip_interval);
        }
        sender_.end_extra_round();
    }
    if (now >= next_tick_) {
        round(now, BroadcastQueue::Round::Regular, out);
        next_tick_ = next_phase(now + config_.gossip_interval * (slowdown_.factor() - 1));
    }
}

// Gossips to alive and suspect members. A regular round also includes recently dead members, so
// that they can refute. An extra round does not, because they would use up transmissions.
//
// Each round continues in the member list where the last one stopped, and the prober shuffles that
// list. The few copies of an update therefore reach different members. With memberlist's
// independent random choice (docs/protocol/memberlist.md section 9.3), some copies go to the same
// member, so more updates miss another.
void Gossip::round(TimePoint now, BroadcastQueue::Round round, Output& out) {
    const auto is_recipient = [&](const Member& member) {
        if (member.name == config_.name)
            return false;
        return member.is_live() ||
               (round == BroadcastQueue::Round::Regular && member.state == State::Dead &&
                now - member.state_change <= config_.gossip_to_the_dead_time);
    };
    const std::size_t n = table_.size();
    unsigned sent = 0;
    unsigned empty_attempts = 0;
    const Member* last_recipient = nullptr;
    for (std::size_t visited = 0; visited < n && sent < fanout(); ++visited) {
        const Member& member = *table_.entries()[cursor_ % n];
        if (is_recipient(member)) {
            if (sender_.gossip(member.endpoint, member.understands_crc(), round, out)) {
                ++sent;
            } else if (round == BroadcastQueue::Round::Extra || sender_.idle()) {
                // Leave the cursor here, so that the next round starts with this member.
                return;
            } else if (++empty_attempts == max_empty_attempts) {
                break;
            }
            last_recipient = &member;
        }
        ++cursor_;
    }
    // Every item is waiting for a recipient that does not exist. Resend so that the queues drain.
    if (round == BroadcastQueue::Round::Regular && sent == 0 && last_recipient != nullptr)
        sender_.gossip_again(last_recipient->endpoint, last_recipient->understands_crc(), out);
}

// Gossip is most of the load on a congested link, so it slows down more than the probes do.
unsigned Gossip::fanout() const {
    return (config_.gossip_nodes + slowdown_.factor() - 1) / slowdown_.factor();
}

Duration Gossip::time_to_send(std::size_t packets) const {
    const std::size_t peers = std::max<std::size_t>(table_.live(), 1) - 1;
    const std::size_t per_round = std::max<std::size_t>(std::min<std::size_t>(fanout(), peers), 1);
    const auto rounds = static_cast<Duration::rep>((packets + per_round - 1) / per_round);
    return config_.gossip_interval * slowdown_.factor() * rounds;
}

TimePoint Gossip::next_deadline() const {
    return std::min(next_tick_, next_extra_);
}

}  // namespace muster::swim
