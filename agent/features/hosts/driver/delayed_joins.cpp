#include "agent/features/hosts/driver/delayed_joins.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace muster::hosts {

void DelayedJoins::filter(TimePoint now, std::vector<swim::StreamOpen>& opens) {
    if (until_.empty() && held_.empty())
        return;
    std::erase_if(until_, [now](const auto& each) { return now >= each.second; });
    std::vector<swim::StreamOpen> all = std::exchange(held_, {});
    std::ranges::move(opens, std::back_inserter(all));
    opens.clear();
    for (swim::StreamOpen& open : all) {
        const bool waits = open.kind == swim::MessageType::PushPull && is_delayed(open.to);
        (waits ? held_ : opens).push_back(std::move(open));
    }
}

TimePoint DelayedJoins::next_deadline() const {
    TimePoint next = never;
    for (const auto& [peer, until] : until_)
        next = std::min(next, until);
    return next;
}

}  // namespace muster::hosts
