#include "agent/node/reconnects.h"

#include <utility>

namespace muster {

void Retries::pinged(TimePoint now, const swim::PingResult& ping, swim::Output& wire) {
    if (!ping.answered) {
        cluster_.try_timed_out(now, ping.name);
        return;
    }
    if (cluster_.try_acked(now, ping.name)) {
        const auto id = swim_.exchange(now, ping.peer, /*join=*/false, wire);
        running_.emplace(id, Retry{ping.name, /*is_second=*/false});
    }
}

bool Retries::exchanged(TimePoint now, const swim::ExchangeResult& result, swim::Output& wire) {
    const auto found = running_.find(result.id);
    if (found == running_.end()) {
        return false;
    }
    const Retry retry = std::move(found->second);
    running_.erase(found);
    // After a partition each side considers the other dead, and the first push/pull only makes both
    // refute. A second one carries the new incarnations.
    const swim::Member* member = swim_.table().find(retry.name);
    if (result.error.empty() && !retry.again && (member == nullptr || member->is_gone())) {
        const auto id = swim_.exchange(now, result.peer, /*join=*/false, wire);
        running_.emplace(id, Retry{retry.name, /*is_second=*/true});
    }
    return true;
}

}  // namespace muster
