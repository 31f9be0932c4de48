#include "agent/features/hosts/request_queue.h"

#include <algorithm>
#include <utility>

namespace muster::hosts {

namespace {

constexpr std::size_t max_request_addresses = 1024;

}  // namespace

void RequestQueue::add(const Item& item) {
    if (entries_.size() >= max_request_addresses && !entries_.contains(item.to.plain()))
        return;
    std::optional<Item>& waiting = entries_[item.to.plain()].waiting;
    if (!waiting || waiting->is_ask_back)
        waiting = item;
}

void RequestQueue::reset_limits() {
    for (auto& [address, entry] : entries_)
        entry.limit.refill();
}

std::optional<RequestQueue::Item> RequestQueue::next(TimePoint now) {
    for (auto each = entries_.begin(); each != entries_.end();) {
        Entry& entry = each->second;
        if (entry.waiting && !entry.limit.take(now).has_value())
            return std::exchange(entry.waiting, std::nullopt);
        const bool is_idle = !entry.waiting && now >= entry.limit.full_at();
        each = is_idle ? entries_.erase(each) : std::next(each);
    }
    return std::nullopt;
}

TimePoint RequestQueue::next_deadline() const {
    TimePoint next = never;
    for (const auto& [address, entry] : entries_)
        if (entry.waiting)
            next = std::min(next, entry.limit.next_token());
    return next;
}

}  // namespace muster::hosts
