#include "agent/features/hosts/request_queue.h"

#include <algorithm>
#include <utility>

namespace muster::hosts {

namespace {

constexpr Duration request_spacing = std::chrono::seconds(1);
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
        entry.not_before = TimePoint::min();
}

std::optional<RequestQueue::Item> RequestQueue::next(TimePoint now) {
    for (auto each = entries_.begin(); each != entries_.end();) {
        Entry& entry = each->second;
        if (now < entry.not_before) {
            ++each;
        } else if (!entry.waiting) {
            each = entries_.erase(each);
        } else {
            entry.not_before = now + request_spacing;
            return std::exchange(entry.waiting, std::nullopt);
        }
    }
    return std::nullopt;
}

TimePoint RequestQueue::next_deadline() const {
    TimePoint next = never;
    for (const auto& [address, entry] : entries_)
        if (entry.waiting)
            next = std::min(next, entry.not_before);
    return next;
}

}  // namespace muster::hosts
