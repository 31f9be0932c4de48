#include "agent/node/rejoin.h"

#include <utility>

namespace muster {

namespace {

// The number of members that are contacted at a time. One healthy member is enough, but each dead
// one costs a timeout.
constexpr std::size_t max_concurrent_rejoins = 3;

}  // namespace

void Rejoin::start(TimePoint now, std::vector<cluster::ReconnectAttempt> targets,
                   swim::Output& wire) {
    waiting_ = std::move(targets);
    had_targets_ = !waiting_.empty();
    advance(now, wire);
}

void Rejoin::advance(TimePoint now, swim::Output& wire) {
    while (!waiting_.empty() && pings_.size() + push_pulls_.size() < max_concurrent_rejoins) {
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
    if (found == pings_.end()) {
        return false;
    }
    pings_.erase(found);
    if (ping.answered) {
        push_pulls_.insert(swim_.push_pull(now, ping.peer, /*join=*/false, wire));
    }
    advance(now, wire);
    return true;
}

bool Rejoin::on_push_pull_result(TimePoint now, const swim::PushPullResult& result,
                                 swim::Output& wire) {
    if (push_pulls_.erase(result.id) == 0) {
        return false;
    }
    if (result.error.empty()) {
        has_succeeded_ = true;
        waiting_.clear();
    }
    advance(now, wire);
    return true;
}

}  // namespace muster
