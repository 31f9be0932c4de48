#include "agent/core/cluster/user_events/event_coalescer.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace muster::cluster {

namespace {

// A batch of this size is flushed early. Only a flood reaches it.
constexpr std::size_t max_batch_size = 1024;

}  // namespace

void EventCoalescer::add(TimePoint now, IncomingEvent event, std::vector<IncomingEvent>& ready) {
    tick(now, ready);
    const bool off = period_ <= Duration::zero() || quiescent_ <= Duration::zero();
    if (off || !event.coalesce) {
        ready.push_back(std::move(event));
        return;
    }
    if (latest_.empty())
        full_at_ = now + period_;
    quiet_at_ = now + quiescent_;
    earliest_ = std::min(earliest_, event.ltime);
    std::vector<IncomingEvent>& latest = latest_[event.name];
    if (!latest.empty() && event.ltime < latest.front().ltime)
        return;
    if (!latest.empty() && event.ltime > latest.front().ltime) {
        pending_ -= latest.size();
        latest.clear();
    }
    latest.push_back(std::move(event));
    if (++pending_ >= max_batch_size)
        flush(ready);
}

void EventCoalescer::tick(TimePoint now, std::vector<IncomingEvent>& ready) {
    if (now >= next_deadline())
        flush(ready);
}

TimePoint EventCoalescer::next_deadline() const {
    return std::min(full_at_, quiet_at_);
}

void EventCoalescer::flush(std::vector<IncomingEvent>& ready) {
    const auto first = static_cast<std::ptrdiff_t>(ready.size());
    for (auto& [name, events] : latest_)
        std::ranges::move(events, std::back_inserter(ready));
    std::stable_sort(
        ready.begin() + first, ready.end(),
        [](const IncomingEvent& a, const IncomingEvent& b) { return a.ltime < b.ltime; });
    latest_.clear();
    pending_ = 0;
    earliest_ = max_lamport_time;
    full_at_ = never;
    quiet_at_ = never;
}

}  // namespace muster::cluster
