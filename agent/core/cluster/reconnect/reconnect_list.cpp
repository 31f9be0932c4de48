#include "agent/core/cluster/reconnect/reconnect_list.h"

#include <algorithm>

#include "agent/core/cluster/reconnect/backoff.h"

namespace muster::cluster {

ReconnectList::ReconnectList(const Config& config, Random random)
    : config_(config), random_(random) {}

void ReconnectList::add(TimePoint now, BytesView name, const Endpoint& endpoint) {
    restore(now, name, endpoint, now);
    std::erase(recent_, name);
    recent_.emplace_front(name);
    if (recent_.size() > max_eager_members)
        recent_.pop_back();
}

void ReconnectList::restore(TimePoint now, BytesView name, const Endpoint& endpoint,
                            TimePoint failed) {
    forget(name);
    while (!entries_.empty() && entries_.size() >= config_.max_remembered) {
        // Evict the member whose next attempt is furthest away. It has usually been down the
        // longest.
        evict(entries_.find(queue_.rbegin()->second));
    }
    Entry entry;
    entry.endpoint = endpoint;
    entry.failed = failed;
    entry.last = now;
    entry.jitter = draw_full_jitter(random_);
    const auto [position, inserted] = entries_.emplace(Bytes(name), entry);
    queue_.emplace(position->second.due, position->first);
    schedule(*position);
}

void ReconnectList::expedite(TimePoint now) {
    constexpr Duration second = std::chrono::seconds(1);
    for (auto& item : entries_) {
        item.second.expedited_due =
            std::min(item.second.expedited_due, now + second + random_.below(second));
        schedule(item);
    }
}

void ReconnectList::forget(BytesView name) {
    if (const auto position = entries_.find(name); position != entries_.end())
        drop(position);
}

void ReconnectList::drop(Entries::iterator position) {
    queue_.erase({position->second.due, position->first});
    entries_.erase(position);
}

void ReconnectList::evict(Entries::iterator position) {
    evicted_.push_back(position->first);
    drop(position);
}

Duration ReconnectList::interval(const Entry& entry) const {
    if (entry.last - entry.failed >= eager_retry_period)
        return config_.retry_max;
    return retry_interval({.first = config_.retry_first, .max = config_.retry_max}, /*tries=*/0,
                          alive_ <= max_eager_members || is_cut_off_ ? 1 : alive_);
}

void ReconnectList::schedule(Entries::value_type& item) {
    auto& [name, entry] = item;
    queue_.erase({entry.due, name});
    entry.due = std::min({entry.last + apply_jitter(interval(entry), entry.jitter),
                          entry.expedited_due, entry.failed + config_.forget_after});
    queue_.emplace(entry.due, name);
}

// Reschedules only if the count changed by more than a quarter. Otherwise a partition that removes
// n members one by one would cost O(n^2) updates.
void ReconnectList::set_alive_count(TimePoint now, std::size_t alive) {
    alive = std::max<std::size_t>(alive, 1);
    const std::size_t change = alive > alive_ ? alive - alive_ : alive_ - alive;
    if (change * 4 <= alive_)
        return;
    // When many members return at once, gossip may miss some of their alive messages.
    if (std::exchange(alive_, alive) < alive)
        return expedite(now);
    for (auto& item : entries_)
        schedule(item);
}

void ReconnectList::set_cut_off(bool is_cut_off) {
    if (std::exchange(is_cut_off_, is_cut_off) != is_cut_off && is_cut_off)
        for (auto& item : entries_)
            schedule(item);
}

// Returns the entry that has been due for longest. Every second call prefers the newest failure
// that is due, so that a long list of hosts that are gone does not delay a repair.
// REQUIRES: an entry is due
ReconnectList::Entries::iterator ReconnectList::choose(TimePoint now) {
    prefers_recent_ = !prefers_recent_;
    for (const Bytes& name : recent_) {
        const auto position = entries_.find(name);
        if (prefers_recent_ && position != entries_.end() && position->second.due <= now)
            return position;
    }
    return entries_.find(queue_.begin()->second);
}

std::optional<ReconnectAttempt> ReconnectList::next(TimePoint now) {
    while (next_deadline() <= now) {
        const auto position = choose(now);
        Entry& entry = position->second;
        if (now >= entry.failed + config_.forget_after) {
            evict(position);
            continue;
        }
        entry.last = now;
        entry.expedited_due = never;
        entry.jitter = draw_full_jitter(random_);
        schedule(*position);
        not_before_ = now + reconnect_spacing;
        return ReconnectAttempt{position->first, entry.endpoint};
    }
    return std::nullopt;
}

TimePoint ReconnectList::next_deadline() const {
    return queue_.empty() ? never : std::max(not_before_, queue_.begin()->first);
}

std::size_t ReconnectList::max_failures_per_day() const {
    constexpr Duration day = std::chrono::hours(24);
    std::vector<TimePoint> failures;
    failures.reserve(entries_.size());
    for (const auto& [name, entry] : entries_)
        failures.push_back(entry.failed);
    std::ranges::sort(failures);
    std::size_t peak = 0;
    auto first = failures.begin();
    for (auto last = first; last != failures.end(); ++last) {
        while (*last - *first > day)
            ++first;
        peak = std::max(peak, static_cast<std::size_t>(last - first) + 1);
    }
    return peak;
}

}  // namespace muster::cluster
