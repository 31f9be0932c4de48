#include "agent/cluster/reconnect_list.h"

#include <algorithm>
#include <iterator>

#include "agent/cluster/backoff.h"

namespace muster::cluster {

AddressBook::AddressBook(const Config& config, Random random) : config_(config), random_(random) {}

void AddressBook::remember(TimePoint now, BytesView name, const Endpoint& endpoint) {
    recall(now, name, endpoint, now);
}

void AddressBook::recall(TimePoint now, BytesView name, const Endpoint& endpoint,
                         TimePoint failed) {
    forget(name);
    while (!entries_.empty() && entries_.size() >= config_.max_remembered) {
        // Evict the member whose next attempt is furthest away. It has usually been down the
        // longest.
        give_up(entries_.find(agenda_.rbegin()->second));
    }
    Entry entry;
    entry.endpoint = endpoint;
    entry.failed = failed;
    entry.last = now;
    entry.early = draw_any(random_);
    const auto [position, inserted] = entries_.emplace(Bytes(name), entry);
    agenda_.emplace(position->second.due, position->first);
    schedule(*position);
}

void AddressBook::hasten(TimePoint now) {
    constexpr Duration second = std::chrono::seconds(1);
    for (auto& item : entries_) {
        item.second.soon = now + second + random_.below(second);
        schedule(item);
    }
}

void AddressBook::forget(BytesView name) {
    if (const auto position = entries_.find(name); position != entries_.end()) {
        drop(position);
    }
}

void AddressBook::drop(Entries::iterator position) {
    agenda_.erase({position->second.due, position->first});
    entries_.erase(position);
}

void AddressBook::give_up(Entries::iterator position) {
    given_up_.push_back(position->first);
    drop(position);
}

void AddressBook::schedule(Entries::value_type& item) {
    auto& [name, entry] = item;
    const Duration interval = retry_interval(
        {.first = config_.retry_first, .max = config_.retry_max}, entry.tries, alive_);
    agenda_.erase({entry.due, name});
    entry.due = std::min({entry.last + spread(interval, entry.early), entry.soon,
                          entry.failed + config_.forget_after});
    agenda_.emplace(entry.due, name);
}

// Reschedules only if the count changed by more than a quarter. Otherwise a partition that removes
// n members one by one would cost O(n^2) updates.
void AddressBook::count(std::size_t alive) {
    alive = std::max<std::size_t>(alive, 1);
    const std::size_t change = alive > alive_ ? alive - alive_ : alive_ - alive;
    if (change * 4 <= alive_) {
        return;
    }
    alive_ = alive;
    for (auto& item : entries_) {
        schedule(item);
    }
}

std::optional<Try> AddressBook::next(TimePoint now) {
    while (!under_way_ && !agenda_.empty() && agenda_.begin()->first <= now) {
        const auto position = entries_.find(agenda_.begin()->second);
        Entry& entry = position->second;
        if (now >= entry.failed + config_.forget_after) {
            give_up(position);
            continue;
        }
        entry.last = now;
        entry.soon = never;
        ++entry.tries;
        entry.early = draw_any(random_);
        schedule(*position);
        under_way_ = position->first;
        return Try{position->first, entry.endpoint};
    }
    return std::nullopt;
}

TimePoint AddressBook::next_deadline() const {
    return under_way_ || agenda_.empty() ? never : agenda_.begin()->first;
}

std::size_t AddressBook::lost_together() const {
    constexpr Duration day = std::chrono::hours(24);
    std::vector<TimePoint> failures;
    failures.reserve(entries_.size());
    for (const auto& [name, entry] : entries_) {
        failures.push_back(entry.failed);
    }
    std::sort(failures.begin(), failures.end());
    std::size_t most = 0;
    auto first = failures.begin();
    for (auto last = first; last != failures.end(); ++last) {
        while (*last - *first > day) {
            ++first;
        }
        most = std::max(most, static_cast<std::size_t>(last - first) + 1);
    }
    return most;
}

bool AddressBook::acked(BytesView name) {
    timed_out(name);
    return contains(name);
}

void AddressBook::timed_out(BytesView name) {
    if (under_way_ == name) {
        under_way_.reset();
    }
}

}  // namespace muster::cluster
