#include "agent/core/cluster/hold_out/flap_damper.h"

#include <algorithm>

#include "swim/base/assert.h"

namespace muster::cluster {
namespace {

// A member is held from this offence on.
constexpr unsigned repeat_offence = 2;

std::size_t recent(const std::vector<TimePoint>& times, TimePoint now) {
    return static_cast<std::size_t>(
        std::ranges::count_if(times, [now](TimePoint time) { return now - time < flap_window; }));
}

}  // namespace

// ---- member changes ----

void FlapDamper::failed(TimePoint now, BytesView name, LamportTime latest_intent,
                        const Circumstances& circumstances) {
    Entry& entry = *records_.try_emplace(Bytes(name)).first;
    Record& record = entry.second;
    outage_detector_.note_failure(now, circumstances);
    if (record.offences > 0)
        record.longest_uptime = std::max(record.longest_uptime, now - record.timer_start);
    set_timer_end(entry, never);
    record.hold.reset();
    record.unsettled = true;
    record.failed_at = now;
    record.run_ltime = latest_intent;
}

bool FlapDamper::returned(TimePoint now, BytesView name, const Return& info) {
    const auto position = records_.find(name);
    if (position == records_.end())
        return false;
    Record& record = position->second;
    if (info.incarnation_rose)
        record.starts.note_rise(now);
    const Duration imported = std::exchange(record.imported, Duration::zero());
    const bool is_imported =
        imported > Duration::zero() && now - record.imported_at <= max_hold_time;
    const std::optional<TimePoint> failed_at = std::exchange(record.failed_at, std::nullopt);
    if (!failed_at && !is_imported)
        return false;
    const bool is_offence = failed_at && !outage_detector_.note_return(*failed_at);
    if (is_offence)
        ++record.offences;
    else if (failed_at && now - *failed_at >= min_probation)
        settle(*position);  // an outage of the network does not prolong a probation or a hold
    // A new address counts as a restart even without a newer join intent. That intent may have
    // arrived before the member was declared failed at the old address.
    if (info.status_ltime > record.run_ltime || info.moved) {
        if (accept_restart(now, record, info.status_ltime))
            settle(*position);
        else
            start_hold(now, *position, HoldReason::CrashLoop);
    } else if (!failed_at) {
        start_hold(now, *position, HoldReason::Returned);
        set_timer_end(*position, now + imported);
    } else if (record.offences >= repeat_offence ||
               (is_offence && recent(record.restarts, now) >= max_trusted_restarts)) {
        // In the second case, the join intent that completes a crash loop is probably on its way.
        start_hold(now, *position, HoldReason::Returned);
    } else {
        record.unsettled = true;
        start_timer(now, *position);
    }
    return record.hold.has_value();
}

void FlapDamper::incarnation_rose(TimePoint now, BytesView name, bool tags_changed,
                                  std::size_t members, bool is_still_degraded) {
    const auto position =
        tags_changed ? records_.find(name) : records_.try_emplace(Bytes(name)).first;
    if (position == records_.end())
        return;
    Record& record = position->second;
    if (!tags_changed && !record.starts.note_rise(now))
        loss_detector_.record_refutation(now, record.loss_entry);
    if (!record.unsettled || record.failed_at)
        return;
    start_timer(now, *position);
    // In a small cluster, the false suspicions of one degraded member look like a lossy network.
    if (record.hold == HoldReason::Degraded && !is_still_degraded &&
        loss_detector_.is_lossy(now, members)) {
        set_timer_end(*position, std::clamp(record.held_since + base_hold_, now, record.timer_end));
    }
}

void FlapDamper::suspected(BytesView name) {
    const auto position = records_.find(name);
    if (position != records_.end())
        set_timer_end(*position, never);
}

bool FlapDamper::hold_degraded(TimePoint now, BytesView name, LamportTime latest_intent,
                               const Circumstances& circumstances) {
    const auto others = std::ranges::count_if(
        records_, [](const Entry& entry) { return entry.second.hold == HoldReason::Degraded; });
    Entry& entry = *records_.try_emplace(Bytes(name)).first;
    if (entry.second.hold || circumstances.observer_impaired ||
        static_cast<std::size_t>(others) + 1 >= outage_size(circumstances.members) ||
        loss_detector_.is_lossy(now, circumstances.members)) {
        return false;
    }
    entry.second.run_ltime = latest_intent;
    start_hold(now, entry, HoldReason::Degraded);
    return true;
}

void FlapDamper::note_join_intent(TimePoint now, BytesView name) {
    Record& record = records_.try_emplace(Bytes(name)).first->second;
    record.starts.note_intent(now);
    LossDetector::forget(record.loss_entry);
}

bool FlapDamper::hold_crash_loop(TimePoint now, BytesView name, LamportTime latest_intent) {
    const auto position = records_.find(name);
    if (position == records_.end() || position->second.hold ||
        !position->second.starts.is_crash_loop(now)) {
        return false;
    }
    position->second.run_ltime = latest_intent;
    start_hold(now, *position, HoldReason::CrashLoop);
    return true;
}

bool FlapDamper::joined(TimePoint now, BytesView name, LamportTime status_ltime) {
    const auto position = records_.find(name);
    if (position == records_.end())
        return false;
    Record& record = position->second;
    if (!record.unsettled || record.failed_at || status_ltime <= record.run_ltime)
        return false;
    const bool was_held = record.hold.has_value();
    if (accept_restart(now, record, status_ltime) || !was_held) {
        settle(*position);
        return was_held;
    }
    record.hold = HoldReason::CrashLoop;
    if (record.timer_end != never)
        start_timer(now, *position);
    return false;
}

// Records the restart of an unsettled member. Returns false if it belongs to a crash loop.
bool FlapDamper::accept_restart(TimePoint now, Record& record, LamportTime status_ltime) {
    record.run_ltime = std::max(record.run_ltime, status_ltime);
    if (record.offences == 0)
        return true;
    if (record.restarts.size() > max_trusted_restarts)
        record.restarts.erase(record.restarts.begin());
    record.restarts.push_back(now);
    return record.hold != HoldReason::CrashLoop && !record.starts.is_crash_loop(now) &&
           recent(record.restarts, now) <= max_trusted_restarts;
}

bool FlapDamper::release(BytesView name) {
    const auto position = records_.find(name);
    if (position == records_.end())
        return false;
    Record& record = position->second;
    const bool was_held = record.hold.has_value();
    recoveries_ += was_held ? 1 : 0;
    settle(*position);
    record.restarts.clear();
    record.starts = {};
    record.imported = Duration::zero();
    return was_held;
}

void FlapDamper::forget(BytesView name) {
    const auto position = records_.find(name);
    if (position != records_.end()) {
        settle(*position);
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

Duration FlapDamper::timer_duration(const Record& record) const {
    if (!record.hold)
        return std::max(base_hold_, min_probation);
    if (record.hold == HoldReason::CrashLoop)
        return std::min(base_hold_, max_crash_loop_hold);
    return std::max(base_hold_, std::min(record.longest_uptime, max_extended_hold));
}

void FlapDamper::start_hold(TimePoint now, Entry& entry, HoldReason reason) {
    Record& record = entry.second;
    record.unsettled = true;
    record.offences = repeat_offence;
    record.hold = reason;
    record.held_since = now;
    start_timer(now, entry);
}

void FlapDamper::start_timer(TimePoint now, Entry& entry) {
    entry.second.timer_start = now;
    set_timer_end(entry, now + timer_duration(entry.second));
}

void FlapDamper::set_timer_end(Entry& entry, TimePoint end) {
    auto& [name, record] = entry;
    if (record.timer_end != never)
        timers_.erase({record.timer_end, name});
    record.timer_end = end;
    if (end != never)
        timers_.emplace(end, name);
}

// Ends the member's hold or probation. Its next failure is a first one again.
void FlapDamper::settle(Entry& entry) {
    Record& record = entry.second;
    record.unsettled = false;
    record.offences = 0;
    record.longest_uptime = Duration::zero();
    record.hold.reset();
    set_timer_end(entry, never);
}

void FlapDamper::tick(TimePoint now, std::vector<Bytes>& released) {
    while (next_deadline() <= now) {
        Entry& entry = *records_.find(timers_.begin()->second);
        if (entry.second.hold)
            released.push_back(entry.first);
        ++recoveries_;
        settle(entry);
    }
}

void FlapDamper::sweep(TimePoint now) {
    std::erase_if(records_, [now](const Entry& entry) {
        const Record& record = entry.second;
        const bool imported =
            record.imported > Duration::zero() && now - record.imported_at <= max_hold_time;
        return !record.failed_at && !record.unsettled && !imported &&
               LossDetector::is_idle(now, record.loss_entry) && recent(record.restarts, now) == 0 &&
               record.starts.is_idle(now);
    });
}

// ---- accessors ----

bool FlapDamper::held(BytesView name) const {
    return reason(name).has_value();
}

std::optional<HoldReason> FlapDamper::reason(BytesView name) const {
    const auto position = records_.find(name);
    return position != records_.end() ? position->second.hold : std::nullopt;
}

std::optional<Duration> FlapDamper::remaining(TimePoint now, BytesView name) const {
    const auto position = records_.find(name);
    if (position == records_.end() || !position->second.hold)
        return std::nullopt;
    const Record& record = position->second;
    return record.timer_end == never ? timer_duration(record)
                                     : std::max(Duration::zero(), record.timer_end - now);
}

std::vector<FlapDamper::HoldOut> FlapDamper::list(TimePoint now) const {
    std::vector<HoldOut> holds;
    for (const auto& [name, record] : records_)
        if (record.hold)
            holds.push_back({name, *remaining(now, name)});
    return holds;
}

std::vector<HeldTime> FlapDamper::export_holds(TimePoint now) const {
    std::vector<HeldTime> times;
    for (const HoldOut& hold : list(now))
        times.push_back({hold.name, hold.remaining});
    return times;
}

std::optional<TimePoint> FlapDamper::release_time(BytesView name) const {
    const auto position = records_.find(name);
    if (position == records_.end() || !position->second.hold)
        return std::nullopt;
    return position->second.timer_end;
}

void FlapDamper::check() const {
    std::size_t timers = 0;
    for (const auto& [name, record] : records_) {
        MUSTER_ASSERT(record.unsettled || (!record.hold && record.offences == 0));
        MUSTER_ASSERT(!record.hold || !record.failed_at);
        MUSTER_ASSERT(record.restarts.size() <= max_trusted_restarts + 1);
        if (record.timer_end != never) {
            ++timers;
            MUSTER_ASSERT(record.unsettled && !record.failed_at);
            MUSTER_ASSERT(timers_.count({record.timer_end, name}) == 1);
            MUSTER_ASSERT(record.timer_end - record.timer_start <=
                          std::max(base_hold_, max_hold_time));
        }
    }
    MUSTER_ASSERT(timers == timers_.size());
}

}  // namespace muster::cluster
