#include "agent/features/history/lock_tracker.h"

#include <algorithm>

namespace muster::history {

namespace {

// How long an ended hold is remembered. Its client stops sending requests within the longest TTL.
constexpr Duration ended_hold_lifetime = std::chrono::seconds(60);
// Limits the ended holds. The leader's table limits the current ones.
constexpr std::size_t max_tracked_holds = 4096;

}  // namespace

void LockTracker::put(Key key, const Entry& entry) {
    next_expiry_ = std::min(next_expiry_, entry.expires_at);
    entries_.insert_or_assign(std::move(key), entry);
}

std::optional<LockEvent> LockTracker::on_held(TimePoint now, const Holder& hold, Duration ttl,
                                              bool is_renewal) {
    Key key{hold.name, hold.id};
    const auto known = entries_.find(key);
    const bool is_new = known == entries_.end()
                            ? !is_renewal
                            : known->second.ended || known->second.token != hold.token;
    put(std::move(key),
        {.token = hold.token, .slot = hold.slot, .ttl = ttl, .expires_at = now + ttl});
    if (!is_new)
        return std::nullopt;
    return LockEvent{Kind::LockAcquired, hold.name, hold.token, hold.slot};
}

std::optional<LockEvent> LockTracker::on_kept(TimePoint now, const Holder& hold) {
    return end(now, hold, Kind::LockKept, {});
}

std::optional<LockEvent> LockTracker::on_lost(TimePoint now, const Holder& hold) {
    if (hold.token == 0)
        return std::nullopt;  // a waiter held nothing
    return end(now, hold, Kind::LockLost, lock_revoked);
}

std::optional<LockEvent> LockTracker::end(TimePoint now, const Holder& hold, Kind kind,
                                          std::string_view reason) {
    Key key{hold.name, hold.id};
    const auto known = entries_.find(key);
    if (known != entries_.end() && known->second.ended)
        return std::nullopt;
    if (known != entries_.end() || entries_.size() < max_tracked_holds)
        put(std::move(key), {.expires_at = now + ended_hold_lifetime, .ended = true});
    return LockEvent{kind, hold.name, hold.token, hold.slot, reason};
}

void LockTracker::on_unavailable(const Bytes& name, std::uint64_t id) {
    if (const auto known = entries_.find({name, id}); known != entries_.end())
        known->second.unavailable = true;
}

std::optional<LockEvent> LockTracker::on_release(TimePoint now, const Bytes& name,
                                                 std::uint64_t id) {
    const auto known = entries_.find({name, id});
    if (known == entries_.end() || known->second.ended)
        return std::nullopt;
    const Entry entry = known->second;
    entries_.erase(known);
    // A client that cannot renew stops its work shortly before its lease ends, and then releases.
    if (entry.unavailable && entry.expires_at - now < entry.ttl / 3)
        return LockEvent{Kind::LockLost, name, entry.token, entry.slot, lock_unavailable};
    return LockEvent{Kind::LockReleased, name, entry.token, entry.slot};
}

std::vector<LockEvent> LockTracker::expire(TimePoint now) {
    std::vector<LockEvent> losses;
    if (now < next_expiry_)
        return losses;
    std::erase_if(entries_, [now](const auto& each) {
        return each.second.ended && each.second.expires_at <= now;
    });
    next_expiry_ = never;
    for (auto& [key, entry] : entries_) {
        if (entry.expires_at <= now) {
            losses.push_back({Kind::LockLost, key.first, entry.token, entry.slot,
                              entry.unavailable ? lock_unavailable : lock_expired});
            entry = {.expires_at = now + ended_hold_lifetime, .ended = true};
        }
        next_expiry_ = std::min(next_expiry_, entry.expires_at);
    }
    return losses;
}

std::size_t LockTracker::held() const {
    return static_cast<std::size_t>(
        std::ranges::count_if(entries_, [](const auto& each) { return !each.second.ended; }));
}

}  // namespace muster::history
