#include "agent/cluster/flap_damper.h"

#include <algorithm>
#include <utility>

#include "swim/base/assert.h"

namespace muster::cluster {
namespace {

// More rises than this do not lengthen a hold.
constexpr std::size_t max_counted_rises = 7;
// A restarted member may have to refute suspicions of its previous run. More refutations than this
// have another cause.
constexpr std::size_t max_rises_after_start = 2;

constexpr Duration early_release_lifetime = std::chrono::seconds(30);

// Appends `now` to `times`, keeping only the latest `max_size` entries.
void note(std::vector<TimePoint>& times, TimePoint now, std::size_t max_size) {
    if (times.size() == max_size) {
        times.erase(times.begin());
    }
    times.push_back(now);
}

std::size_t recent(const std::vector<TimePoint>& times, TimePoint now) {
    return static_cast<std::size_t>(std::count_if(
        times.begin(), times.end(), [now](TimePoint time) { return now - time < flap_window; }));
}

}  // namespace

Duration hold_time(Duration base_hold, std::size_t rises) {
    Duration time = base_hold;
    for (std::size_t i = 1; i < rises && time < max_hold_time; ++i) {
        time *= 2;
    }
    return std::min(time, max_hold_time);
}

std::size_t heal_size(std::size_t members) {
    return std::max<std::size_t>(3, (members + 4) / 5);
}

// ---- heals ----

void RecentReturns::note(TimePoint now, BytesView name) {
    expire(now);
    const auto [position, fresh] = last_.try_emplace(Bytes(name), now);
    if (!fresh) {
        order_.erase({position->second, position->first});
        position->second = now;
    }
    order_.emplace(now, position->first);
}

void RecentReturns::expire(TimePoint now) {
    while (!order_.empty() && now - order_.begin()->first >= heal_window) {
        const auto position = last_.find(order_.begin()->second);
        order_.erase(order_.begin());
        last_.erase(position);
    }
}

void FlapDamper::note_return(TimePoint now, BytesView name, std::size_t members) {
    returns_.expire(now);
    const bool known = returns_.size() >= heal_size_;
    returns_.note(now, name);
    heal_size_ = heal_size(members);
    if (returns_.size() < heal_size_) {
        return;
    }
    records_.find(name)->second.healed = true;
    if (known) {
        return;
    }
    healed_ = true;
    // This return completes a heal. Shorten the holds of the members that returned before it.
    for (const auto& [each, time] : returns_.all()) {
        const auto position = records_.find(each);
        if (position == records_.end() || !position->second.held) {
            continue;
        }
        position->second.healed = true;
        if (position->second.clean_since != never) {
            const TimePoint release = position->second.clean_since + heal_hold;
            set_release(*position, std::min(position->second.release, release));
        }
    }
}

Duration FlapDamper::hold_duration(TimePoint now, const Record& record) const {
    if (record.healed) {
        return heal_hold;
    }
    return record.crash_loop ? std::min(base_hold_, max_crash_loop_hold)
                             : hold_time(base_hold_, recent(record.rises, now));
}

// Records an incarnation rise. Returns true if it counts as a refutation, and false if it belongs
// to a start.
bool FlapDamper::note_rise(TimePoint now, Record& record) {
    if (record.starts.note_rise(now)) {
        return false;
    }
    note(record.rises, now, max_counted_rises);
    if (recent(record.rises, now) > max_rises_after_start) {
        record.crash_loop = false;
    }
    return true;
}

// ---- member changes ----

void FlapDamper::failed(BytesView name, LamportTime latest_intent) {
    const auto position = records_.try_emplace(Bytes(name)).first;
    end(*position);
    position->second.failed = true;
    position->second.run_ltime = latest_intent;
}

bool FlapDamper::returned(TimePoint now, BytesView name, const Return& info) {
    const auto position = records_.find(name);
    if (position == records_.end()) {
        return false;
    }
    Record& record = position->second;
    if (info.incarnation_rose) {
        note_rise(now, record);
    }
    const bool in_time = now - record.imported_at <= max_hold_time;
    const Duration imported = in_time ? record.imported : Duration::zero();
    const bool failed_here = std::exchange(record.failed, false);
    record.imported = Duration::zero();
    if (!failed_here && imported == Duration::zero()) {
        return false;
    }
    if (failed_here) {
        note_return(now, name, info.members);
    }
    const auto released_at = std::exchange(record.released_at, std::nullopt);
    if ((released_at && now - *released_at <= early_release_lifetime) ||
        accept_restart(now, record, info.status_ltime, info.moved)) {
        record.healed = false;
        return false;
    }
    record.held = true;
    record.held_since = now;
    start(now, *position, failed_here ? hold_duration(now, record) : imported);
    return true;
}

void FlapDamper::incarnation_rose(TimePoint now, BytesView name, bool tags_changed,
                                  std::size_t members) {
    const auto position =
        tags_changed ? records_.find(name) : records_.try_emplace(Bytes(name)).first;
    if (position == records_.end()) {
        return;
    }
    Record& record = position->second;
    if (!tags_changed && note_rise(now, record)) {
        loss_detector_.record_refutation(now, record.loss_entry);
    }
    if (!record.held) {
        return;
    }
    start(now, *position, hold_duration(now, record));
    if (loss_detector_.is_lossy(now, members)) {
        set_release(*position, std::clamp(record.held_since + base_hold_, now, record.release));
    }
}

void FlapDamper::suspected(BytesView name) {
    const auto position = records_.find(name);
    if (position != records_.end()) {
        position->second.clean_since = never;
        set_release(*position, never);
    }
}

bool FlapDamper::hold_degraded(TimePoint now, BytesView name, LamportTime latest_intent,
                               std::size_t members) {
    const auto others = std::count_if(records_.begin(), records_.end(),
                                      [](const Entry& entry) { return entry.second.degraded; });
    const auto position = records_.try_emplace(Bytes(name)).first;
    if (position->second.held || static_cast<std::size_t>(others) + 1 >= heal_size(members) ||
        loss_detector_.is_lossy(now, members)) {
        return false;
    }
    position->second.held = true;
    position->second.held_since = now;
    position->second.degraded = true;
    position->second.run_ltime = latest_intent;
    start(now, *position, hold_duration(now, position->second));
    return true;
}

void FlapDamper::note_join_intent(TimePoint now, BytesView name) {
    Record& record = records_.try_emplace(Bytes(name)).first->second;
    record.starts.note_intent(now);
    record.rises.clear();
    LossDetector::forget(record.loss_entry);
}

bool FlapDamper::hold_crash_loop(TimePoint now, BytesView name, LamportTime latest_intent) {
    const auto position = records_.find(name);
    if (position == records_.end() || position->second.held ||
        !position->second.starts.is_crash_loop(now)) {
        return false;
    }
    Record& record = position->second;
    record.held = true;
    record.held_since = now;
    record.crash_loop = true;
    record.run_ltime = latest_intent;
    start(now, *position, hold_duration(now, record));
    return true;
}

bool FlapDamper::joined(TimePoint now, BytesView name, LamportTime status_ltime) {
    const auto position = records_.find(name);
    if (position == records_.end() || !position->second.held ||
        status_ltime <= position->second.run_ltime) {
        return false;
    }
    if (!accept_restart(now, position->second, status_ltime)) {
        if (position->second.clean_since != never) {
            start(now, *position, hold_duration(now, position->second));
        }
        return false;
    }
    end(*position);
    return true;
}

// Records a restart if there was one, and returns true if it exempts the member from a hold. At
// most max_trusted_restarts per flap_window do. Any other restart marks a crash loop, and the
// caller must hold the member.
//
// A new address counts as a restart even without a newer join intent. The member restarted or its
// network changed, and its intent may have arrived before it was declared failed at the old
// address.
bool FlapDamper::accept_restart(TimePoint now, Record& record, LamportTime status_ltime,
                                bool moved) {
    if (status_ltime <= record.run_ltime && !moved) {
        return false;
    }
    record.run_ltime = std::max(record.run_ltime, status_ltime);
    note(record.restarts, now, max_trusted_restarts + 1);
    record.degraded = false;
    record.crash_loop = record.crash_loop || record.starts.is_crash_loop(now) ||
                        recent(record.restarts, now) > max_trusted_restarts;
    return !record.crash_loop;
}

bool FlapDamper::release(TimePoint now, BytesView name) {
    const auto position = records_.find(name);
    if (position == records_.end()) {
        return false;
    }
    Record& record = position->second;
    const bool was_held = record.held;
    end(*position);
    record.rises.clear();
    record.restarts.clear();
    record.starts = {};
    record.imported = Duration::zero();
    if (record.failed) {
        record.released_at = now;
    }
    return was_held;
}

void FlapDamper::forget(BytesView name) {
    const auto position = records_.find(name);
    if (position != records_.end()) {
        end(*position);
        records_.erase(position);
    }
}

void FlapDamper::import_hold(TimePoint now, BytesView name, Duration remaining,
                             LamportTime run_ltime) {
    Record& record = records_.try_emplace(Bytes(name)).first->second;
    record.imported = std::clamp(remaining, Duration::zero(), max_hold_time);
    record.imported_at = now;
    record.run_ltime = std::max(record.run_ltime, run_ltime);
}

// ---- time ----

void FlapDamper::start(TimePoint now, Entry& entry, Duration duration) {
    entry.second.clean_since = now;
    set_release(entry, now + duration);
}

void FlapDamper::set_release(Entry& entry, TimePoint release) {
    auto& [name, record] = entry;
    if (record.release != never) {
        releases_.erase({record.release, name});
    }
    record.release = release;
    if (release != never) {
        releases_.emplace(release, name);
    }
}

void FlapDamper::end(Entry& entry) {
    entry.second.held = false;
    entry.second.crash_loop = false;
    entry.second.degraded = false;
    entry.second.healed = false;
    entry.second.clean_since = never;
    set_release(entry, never);
}

void FlapDamper::tick(TimePoint now, std::vector<Bytes>& released) {
    while (next_deadline() <= now) {
        const auto position = records_.find(releases_.begin()->second);
        released.push_back(position->first);
        end(*position);
    }
}

void FlapDamper::sweep(TimePoint now) {
    returns_.expire(now);
    std::erase_if(records_, [now](const Entry& entry) {
        const Record& record = entry.second;
        const bool imported =
            record.imported > Duration::zero() && now - record.imported_at <= max_hold_time;
        return !record.failed && !record.held && !imported && recent(record.rises, now) == 0 &&
               recent(record.restarts, now) == 0 && record.starts.is_idle(now);
    });
}

// ---- accessors ----

bool FlapDamper::held(BytesView name) const {
    const auto position = records_.find(name);
    return position != records_.end() && position->second.held;
}

std::optional<HoldReason> FlapDamper::reason(BytesView name) const {
    const auto position = records_.find(name);
    if (position == records_.end() || !position->second.held) {
        return std::nullopt;
    }
    if (position->second.crash_loop) {
        return HoldReason::CrashLoop;
    }
    return position->second.degraded ? HoldReason::Degraded : HoldReason::Returned;
}

std::optional<Duration> FlapDamper::remaining(TimePoint now, BytesView name) const {
    const auto position = records_.find(name);
    if (position == records_.end() || !position->second.held) {
        return std::nullopt;
    }
    const Record& record = position->second;
    return record.release == never ? hold_duration(now, record)
                                   : std::max(Duration::zero(), record.release - now);
}

std::vector<FlapDamper::Hold> FlapDamper::list(TimePoint now) const {
    std::vector<Hold> holds;
    for (const auto& [name, record] : records_) {
        if (record.held) {
            holds.push_back({name, *remaining(now, name)});
        }
    }
    return holds;
}

std::vector<HeldTime> FlapDamper::export_holds(TimePoint now) const {
    std::vector<HeldTime> times;
    for (const Hold& hold : list(now)) {
        times.push_back({hold.name, hold.remaining});
    }
    return times;
}

std::optional<TimePoint> FlapDamper::release_time(BytesView name) const {
    const auto position = records_.find(name);
    if (position == records_.end() || !position->second.held) {
        return std::nullopt;
    }
    return position->second.release;
}

void FlapDamper::check() const {
    std::size_t released = 0;
    for (const auto& [name, record] : records_) {
        MUSTER_ASSERT(record.held || record.clean_since == never);
        MUSTER_ASSERT((record.clean_since == never) == (record.release == never));
        MUSTER_ASSERT(!record.held || !record.failed);
        MUSTER_ASSERT(record.held || (!record.degraded && !record.healed && !record.crash_loop));
        MUSTER_ASSERT(record.rises.size() <= max_counted_rises);
        MUSTER_ASSERT(record.restarts.size() <= max_trusted_restarts + 1);
        if (record.release != never) {
            ++released;
            MUSTER_ASSERT(releases_.count({record.release, name}) == 1);
            MUSTER_ASSERT(record.release - record.clean_since <= max_hold_time);
        }
    }
    MUSTER_ASSERT(released == releases_.size());
}

}  // namespace muster::cluster
