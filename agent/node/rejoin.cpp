#include "agent/node/rejoin.h"

#include <utility>

namespace muster {

namespace {

// The number of members that are contacted at first, and the limit on concurrent push/pulls.
constexpr std::size_t max_concurrent_rejoins = 3;
constexpr std::size_t rejoin_batch_size = 8;
constexpr Duration rejoin_batch_interval = std::chrono::milliseconds(100);
// The prober allows 64 pings by name at once, and reconnects need some of them.
constexpr std::size_t max_rejoin_pings = 48;

}  // namespace

void Rejoin::start(TimePoint now, std::vector<cluster::ReconnectAttempt> targets,
                   swim::Output& wire) {
    waiting_ = std::move(targets);
    had_targets_ = !waiting_.empty();
    next_batch_ = now + rejoin_batch_interval;
    advance(now, max_concurrent_rejoins, wire);
}

TimePoint Rejoin::next_deadline() const {
    const bool has_room = pings_.size() + rejoin_batch_size <= max_rejoin_pings &&
                          push_pulls_.size() < max_concurrent_rejoins;
    return has_room && !waiting_.empty() ? next_batch_ : never;
}

void Rejoin::tick(TimePoint now, swim::Output& wire) {
    if (now >= next_deadline()) {
        next_batch_ = now + rejoin_batch_interval;
        advance(now, pings_.size() + push_pulls_.size() + rejoin_batch_size, wire);
    }
}

void Rejoin::advance(TimePoint now, std::size_t limit, swim::Output& wire) {
    while (!waiting_.empty() && pings_.size() + push_pulls_.size() < limit) {
        const cluster::ReconnectAttempt target = std::move(waiting_.back());
        waiting_.pop_back();
        const swim::Member* known = swim_.table().find(target.name);
        if (known == nullptr || known->is_gone()) {
            pings_.insert(target.name);
            swim_.ping_by_name(now, target.name, target.endpoint, wire);
        }
    }
}

bool Rejoin::on_ping_result(TimePoint now, const swim::PingResult& ping, swim::Output& wire) {
    const auto found = pings_.find(ping.name);
    if (found == pings_.end())
        return false;
    pings_.erase(found);
    if (ping.answered && push_pulls_.size() < max_concurrent_rejoins)
        push_pulls_.insert(swim_.push_pull(now, ping.peer, /*join=*/false, wire));
    else if (ping.answered && !has_succeeded_)
        waiting_.push_back({ping.name, ping.peer});
    advance(now, max_concurrent_rejoins, wire);
    return true;
}

bool Rejoin::on_push_pull_result(TimePoint now, const swim::PushPullResult& result,
                                 swim::Output& wire) {
    if (push_pulls_.erase(result.id) == 0)
        return false;
    if (result.error.empty()) {
        has_succeeded_ = true;
        waiting_.clear();
        waiting_.shrink_to_fit();
    }
    advance(now, max_concurrent_rejoins, wire);
    return true;
}

}  // namespace muster
