// FlapDamper decides which members are held out: alive according to SWIM, but still reported as
// failed (docs/internals/detection.md, "Held out").
//
// Only repeat offenders are held. A member that returns from a failure is used at once, but is on
// probation. If it fails again on probation, it is held when it returns. Failures that the network
// or this node caused do not count. A member is also held if it is degraded or in a crash loop, or
// if the peer in a local join holds it.
//
// Probation and holds share one timer, which measures how long the member has been alive without a
// suspicion or a refutation. Holds affect what is reported, never what SWIM sends.
//
// HoldOuts reports member changes to this class and applies its decisions to the member table. It
// never passes the local node's name. Pure and single-threaded.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "agent/core/cluster/config.h"
#include "agent/core/cluster/hold_out/hold.h"
#include "agent/core/cluster/hold_out/loss_detector.h"
#include "agent/core/cluster/hold_out/outage_detector.h"
#include "agent/core/cluster/hold_out/recent_starts.h"
#include "agent/core/cluster/lamport.h"
#include "agent/core/cluster/wire/messages.h"
#include "swim/base/bytes.h"
#include "swim/base/time.h"

namespace muster::cluster {

// Only restarts within this window count.
inline constexpr Duration flap_window = std::chrono::minutes(10);
inline constexpr std::size_t max_trusted_restarts =
    3;  // per flap_window; further restarts are held
// The longest hold for a crash loop. It leaves gossip 5 s, so that the hold ends within a minute of
// the member's last start.
inline constexpr Duration max_crash_loop_hold = std::chrono::seconds(55);
// A hold grows to outlast the member's time between failures, but only up to this limit. The member
// then returns within a minute of its link's repair.
inline constexpr Duration max_extended_hold = std::chrono::seconds(50);
// The shortest probation. No hold would keep out a member that stays healthy for longer.
inline constexpr Duration min_probation = std::chrono::seconds(45);

class FlapDamper {
public:
    // `base_hold` is the shortest hold. It must be at most max_hold_time.
    explicit FlapDamper(Duration base_hold) : base_hold_(base_hold) {}

    // ---- member changes ----

    // Records that SWIM declared the member dead, which ends any hold. `latest_intent` is the
    // highest time of any intent received so far. The member's own last intent is not enough: if
    // this node missed one and learned it later by push/pull, it would look like a restart.
    void failed(TimePoint now, BytesView name, LamportTime latest_intent,
                const Circumstances& circumstances);

    struct Return {
        LamportTime status_ltime = 0;   // the member's current status time
        bool incarnation_rose = false;  // higher incarnation with unchanged tags
        bool moved = false;             // its address differs from the one where it failed
    };
    // Records that SWIM reports the member alive again. Returns true if it is now held.
    bool returned(TimePoint now, BytesView name, const Return& info);

    // Records that a live member's incarnation rose, which restarts its timer. `members` is as in
    // Circumstances. While the whole network is lossy, a rise extends the hold of a
    // degraded member beyond `base_hold` only if it `is_still_degraded`.
    void incarnation_rose(TimePoint now, BytesView name, bool tags_changed, std::size_t members,
                          bool is_still_degraded = false);
    void suspected(BytesView name);
    // Starts a hold for a live member that refutes too often, and returns true. Returns false if it
    // is already held, or if the network or this node is the likely cause.
    // `latest_intent` is as in failed().
    bool hold_degraded(TimePoint now, BytesView name, LamportTime latest_intent,
                       const Circumstances& circumstances);
    // Records a join intent from a member that has sent one before. The member starts a new run, so
    // its incarnation rises so far no longer count as refutations. Call before joined().
    void note_join_intent(TimePoint now, BytesView name);
    // Starts a hold for a live member that is in a crash loop, and returns true. Returns false if
    // it is not, or is already held. `latest_intent` is as in failed().
    bool hold_crash_loop(TimePoint now, BytesView name, LamportTime latest_intent);
    // Records that a join intent set the member's status time to `status_ltime`. Returns true if
    // that counts as a trusted restart and ends a hold.
    bool joined(TimePoint now, BytesView name, LamportTime status_ltime);

    // Ends the member's hold and discards its history. Returns true if it was held.
    bool release(BytesView name);

    // Discards the history of a member that left or was erased.
    void forget(BytesView name);

    // Records that the peer in a local join holds the member for another `remaining`. The member is
    // held if it appears within max_hold_time. `run_ltime` is the member's status time at the peer.
    // A restart has a greater one. REQUIRES: the member is not known to be alive locally.
    void import_hold(TimePoint now, BytesView name, Duration remaining, LamportTime run_ltime);

    // ---- time ----

    // Ends the holds and probations that have expired. Appends the held members' names to
    // `released`.
    void tick(TimePoint now, std::vector<Bytes>& released);
    TimePoint next_deadline() const { return timers_.empty() ? never : timers_.begin()->first; }
    // Frees records that are no longer relevant. Call periodically. The timing is not critical.
    void sweep(TimePoint now);

    // ---- accessors ----

    bool held(BytesView name) const;
    // Returns why the member is held, or nullopt if it is not.
    std::optional<HoldReason> reason(BytesView name) const;
    struct HoldOut {
        BytesView name;
        Duration remaining{};  // assuming that the timer is not restarted
    };
    // Returns all holds, sorted by name. The views are valid until the next non-const call.
    std::vector<HoldOut> list(TimePoint now) const;
    // Returns all holds in the form that is sent to a joining member.
    std::vector<HeldTime> export_holds(TimePoint now) const;
    // Returns when the member's hold expires, `never` while the member is suspected, or nullopt if
    // it is not held.
    std::optional<TimePoint> release_time(BytesView name) const;
    // Returns the remaining hold time if the timer is not restarted, or nullopt if the member is
    // not held.
    std::optional<Duration> remaining(TimePoint now, BytesView name) const;
    // Returns how often a failed member came back without a restart and then stayed alive.
    std::uint64_t recoveries() const { return recoveries_; }
    std::size_t record_count() const { return records_.size(); }
    // Asserts the invariants. For tests.
    void check() const;

private:
    struct Record {
        std::optional<TimePoint> failed_at;  // set until it returns
        LamportTime run_ltime = 0;           // a greater status time indicates a restart
        // It has failed or been held, and has neither restarted nor outlasted its timer since.
        bool unsettled = false;
        unsigned offences = 0;      // its own failures while unsettled
        Duration longest_uptime{};  // between those failures
        std::optional<HoldReason> hold;
        TimePoint held_since;
        TimePoint timer_start;
        TimePoint timer_end = never;      // `never` while it is settled, suspected or failed
        std::vector<TimePoint> restarts;  // recent restarts after a failure, oldest first
        RecentStarts starts;
        LossDetector::Entry loss_entry;
        Duration imported{};  // remaining time of a hold imported from a peer, or zero
        TimePoint imported_at;
    };
    using Records = std::map<Bytes, Record, std::less<>>;
    using Entry = Records::value_type;

    static bool accept_restart(TimePoint now, Record& record, LamportTime status_ltime);
    Duration timer_duration(const Record& record) const;
    void start_hold(TimePoint now, Entry& entry, HoldReason reason);
    void start_timer(TimePoint now, Entry& entry);
    void set_timer_end(Entry& entry, TimePoint end);
    void settle(Entry& entry);

    Duration base_hold_;
    Records records_;
    std::set<std::pair<TimePoint, BytesView>> timers_;  // views into the records' keys
    OutageDetector outage_detector_;
    LossDetector loss_detector_;
    std::uint64_t recoveries_ = 0;
};

}  // namespace muster::cluster
