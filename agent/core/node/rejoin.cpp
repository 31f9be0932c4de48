#include "agent/core/node/rejoin.h"

#include <utility>

namespace muster {

namespace {

constexpr std::size_t first_rejoin_batch_size = 3;
constexpr std::size_t rejoin_batch_size = 8;
constexpr Duration rejoin_batch_interval = std::chrono::milliseconds(100);
// The prober allows 64 pings by name at once, and reconnects need some of them.
constexpr std::size_t max_rejoin_pings = 48;

}  // namespace

void Rejoin::start(TimePoint now, std::vector<cluster::ReconnectAttempt> targets,
                   swim::Output& wire) {
    waiting_ = std::move(targets);
    ping_batch(now, first_rejoin_batch_size, wire);
}

TimePoint Rejoin::next_deadline() const {
    const bool has_room = pings_.size() + answered_.size() + rejoin_batch_size <= max_rejoin_pings;
    return has_room && !waiting_.empty() ? next_batch_ : never;
}

void Rejoin::tick(TimePoint now, swim::Output& wire) {
    if (now >= next_deadline())
        ping_batch(now, rejoin_batch_size, wire);
}

void Rejoin::ping_batch(TimePoint now, std::size_t count, swim::Output& wire) {
    next_batch_ = now + rejoin_batch_interval;
    while (!waiting_.empty() && count > 0) {
        const cluster::ReconnectAttempt target = std::move(waiting_.back());
        waiting_.pop_back();
        const swim::Member* known = swim_.table().find(target.name);
        if (known == nullptr || known->is_gone()) {
            pings_.insert(target.name);
            swim_.ping_by_name(now, target.name, target.endpoint, wire);
            --count;
        }
    }
}

bool Rejoin::on_ping_result(TimePoint now, const swim::PingResult& ping, swim::Output& wire) {
    if (pings_.erase(ping.name) == 0)
        return false;
    const swim::Member* known = swim_.table().find(ping.name);
    if (ping.answered && !(has_succeeded_ && known != nullptr && known->is_live())) {
        answered_.insert(ping.name);
        // As a join, the push/pull also brings the peer's holds.
        swim_.reconnect(now, ping.name, ping.peer, /*join=*/true, wire);
    }
    return true;
}

void Rejoin::on_push_pull_result(const swim::PushPullResult& result) {
    // The join intent needs a later Lamport time than any that the peer has for this node, so the
    // peer's state must have been merged in full. A join always is.
    if (result.rest_follows || answered_.erase(result.name) == 0 || !result.error.empty())
        return;
    has_succeeded_ = true;
    waiting_.clear();
    waiting_.shrink_to_fit();
}

}  // namespace muster
