#include "swim/address_change.h"

#include <algorithm>

namespace muster::swim {

namespace {

// Ping several times, so that one lost packet does not hide the original from a clone.
constexpr unsigned clone_check_pings = 3;

}  // namespace

AddressChange::Action first_action(StateAtPeer peer_state) {
    switch (peer_state) {
        case StateAtPeer::Left:
            return AddressChange::Action::Arrive;
        case StateAtPeer::Alive:
            return AddressChange::Action::Depart;
        case StateAtPeer::Unknown:
        case StateAtPeer::Dead:
            break;
    }
    return AddressChange::Action::Revive;
}

Duration spread_time(Duration gossip_interval, std::size_t n) {
    Duration::rep rounds = 1;
    for (std::size_t reached = 1; reached < n; reached *= 2)
        ++rounds;
    return gossip_interval * rounds;
}

void AddressChange::start_check(TimePoint now) {
    phase_ = Phase::Checking;
    pings_sent_ = 0;
    due_ = now;
    peer_deadline_ = now + timing_.timeout;
}

void AddressChange::start_move(TimePoint now, bool has_peers) {
    phase_ = Phase::Checking;
    pings_sent_ = clone_check_pings;
    due_ = now;
    peer_deadline_ = now + timing_.timeout;
    departed_ = false;
    // A node without peers may have a join in flight, which announces the old address.
    peer_state_ = has_peers ? std::nullopt : std::optional(StateAtPeer::Alive);
}

void AddressChange::note_clone() {
    clone_ = true;
}

bool AddressChange::note_peer_state(TimePoint now, StateAtPeer peer_state) {
    if (clone_)
        return false;
    if (phase_ == Phase::Checking) {
        peer_state_ = std::max(peer_state, peer_state_.value_or(peer_state));
        return false;
    }
    if (!settled() || (peer_state != StateAtPeer::Alive && peer_state != StateAtPeer::Dead))
        return false;
    if (departed_)
        return true;
    // The address was announced without a leave, but this peer remembers the old one. Start over.
    peer_state_ = peer_state;
    start_check(now);
    return false;
}

void AddressChange::note_sent(TimePoint now, Duration spread) {
    if (phase_ == Phase::Reviving || phase_ == Phase::Departing || phase_ == Phase::Arriving)
        due_ = std::min(due_, now + spread);
}

AddressChange::Action AddressChange::next(TimePoint now, bool alone) {
    switch (phase_) {
        case Phase::Settled:
            return Action::None;
        case Phase::Checking:
            return clone_ ? arrive(now) : continue_check(now, alone);
        case Phase::Reviving:
        case Phase::Departing:
            break;
        case Phase::Arriving:
            if (now < due_)
                return Action::None;
            stop();
            return Action::Repeat;
    }
    // The ack may arrive late. Updates that were sent cannot be undone, but skip the remaining
    // ones.
    if (clone_)
        return arrive(now);
    if (now < due_)
        return Action::None;
    return phase_ == Phase::Reviving ? begin(now, Phase::Departing, Action::Depart) : arrive(now);
}

AddressChange::Action AddressChange::continue_check(TimePoint now, bool alone) {
    if (pings_sent_ < clone_check_pings && now >= due_) {
        ++pings_sent_;
        due_ = now + (pings_sent_ < clone_check_pings ? timing_.spacing : timing_.spacing * 2);
        return Action::PingOldAddress;
    }
    if (pings_sent_ < clone_check_pings || (now < due_ && due_ != peer_deadline_))
        return Action::None;
    if (!peer_state_ && alone && now < peer_deadline_) {
        // Wait for a peer, whose table will show our state.
        due_ = peer_deadline_;
        return Action::None;
    }
    switch (first_action(peer_state_.value_or(alone ? StateAtPeer::Left : StateAtPeer::Unknown))) {
        case Action::Revive:
            return begin(now, Phase::Reviving, Action::Revive);
        case Action::Depart:
            return begin(now, Phase::Departing, Action::Depart);
        default:
            return arrive(now);
    }
}

AddressChange::Action AddressChange::begin(TimePoint now, Phase phase, Action action) {
    phase_ = phase;
    due_ = now + timing_.timeout;
    announced_ = true;
    departed_ = departed_ || action == Action::Depart;
    return action;
}

AddressChange::Action AddressChange::arrive(TimePoint now) {
    peer_state_.reset();
    announced_ = true;
    if (departed_ && !clone_)
        return begin(now, Phase::Arriving, Action::Arrive);
    stop();
    return Action::Arrive;
}

TimePoint AddressChange::next_deadline() const {
    return phase_ == Phase::Settled ? never : due_;
}

}  // namespace muster::swim
