#include "agent/node/reconnects.h"

#include <utility>

namespace muster {

void Reconnects::on_ping_result(TimePoint now, const swim::PingResult& ping, swim::Output& wire) {
    if (ping.answered && cluster_.ping_acked(ping.name)) {
        const auto id = swim_.push_pull(now, ping.peer, /*join=*/false, wire);
        running_.emplace(id, Attempt{ping.name, /*is_second=*/false});
    }
}

bool Reconnects::on_push_pull_result(TimePoint now, const swim::PushPullResult& result,
                                     swim::Output& wire) {
    const auto found = running_.find(result.id);
    if (found == running_.end())
        return false;
    const Attempt attempt = std::move(found->second);
    running_.erase(found);
    // After a partition each side considers the other dead, and the first push/pull only makes both
    // refute. A second one carries the new incarnations.
    const swim::Member* member = swim_.table().find(attempt.name);
    if (result.error.empty() && !attempt.is_second && (member == nullptr || member->is_gone())) {
        const auto id = swim_.push_pull(now, result.peer, /*join=*/false, wire);
        running_.emplace(id, Attempt{attempt.name, /*is_second=*/true});
    }
    return true;
}

}  // namespace muster
