// FlapDamper decides which members are held out: alive according to SWIM, but still reported as
// failed (docs/internals/detection.md, "Held out").
//
// A member that fails and returns without restarting is held until it has been alive, unsuspected
// and without a refutation for the hold time. Any suspicion restarts the timer, and so does a rise
// in incarnation that brings no new tags. The hold time doubles with each recent rise.
//
// A hold starts only if the local wire table had the member dead, if the member is degraded or in a
// crash loop, or if the peer in a local join holds it. Holds affect what is reported, never what
// SWIM sends.
//
// Cluster reports member changes to this class and applies its decisions to the member table. It
// never passes the local node's name. Pure and single-threaded.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "agent/cluster/config.h"
#include "agent/cluster/hold.h"
#include "agent/cluster/lamport.h"
#include "agent/cluster/loss_detector.h"
#include "agent/cluster/recent_starts.h"
#include "agent/cluster/wire/messages.h"
#include "swim/base/bytes.h"
#include "swim/base/time.h"

namespace muster::cluster {

// Only incarnation rises and restarts within this window count.
inline constexpr Duration flap_window = std::chrono::minutes(10);
inline constexpr std::size_t max_trusted_restarts =
    3;  // per flap_window; further restarts are held
// The longest hold for a crash loop. It leaves gossip 5 s, so that the hold ends within a minute of
// the member's last start.
inline constexpr Duration max_crash_loop_hold = std::chrono::seconds(55);
// A heal is the return of many members at once, as at the end of a partition. Those members are
// held only for heal_hold.
inline constexpr Duration heal_window = std::chrono::seconds(5);
inline constexpr Duration heal_hold = std::chrono::seconds(2);

// Returns min(max_hold_time, base_hold * 2^(rises - 1)). Zero rises count as one.
Duration hold_time(Duration base_hold, std::size_t rises);

// Returns how many members must return within heal_window to count as a heal: 20% of `members`, and
// at least 3.
std::size_t heal_size(std::size_t members);

// The set of members that returned within the last heal_window.
class RecentReturns {
public:
    void note(TimePoint now, BytesView name);
    void expire(TimePoint now);
    std::size_t size() const { return last_.size(); }
    // Returns the latest return time of each member.
    const std::map<Bytes, TimePoint, std::less<>>& all() const { return last_; }

private:
    std::map<Bytes, TimePoint, std::less<>> last_;
    std::set<std::pair<TimePoint, BytesView>> order_;  // views into the keys
};

class FlapDamper {
public:
    // `base_hold` is the hold time after a single failure. It must be at most max_hold_time.
    explicit FlapDamper(Duration base_hold) : base_hold_(base_hold) {}

    // ---- member changes ----

    // Records that SWIM declared the member dead, which ends any hold. `latest_intent` is the
    // highest time of any intent received so far. The member's own last intent is not enough: if
    // this node missed one and learned it later by push/pull, it would look like a restart.
    void failed(BytesView name, LamportTime latest_intent);

    struct Return {
        LamportTime status_ltime = 0;   // the member's current status time
        bool incarnation_rose = false;  // higher incarnation with unchanged tags
        std::size_t members = 0;        // known members that have not left
        bool moved = false;             // its address differs from the one where it failed
    };
    // Records that SWIM reports the member alive again. Returns true if it is now held.
    bool returned(TimePoint now, BytesView name, const Return& info);

    // Returns true if a heal was detected since the last call.
    bool take_heal() { return std::exchange(healed_, false); }

    // Records that a live member's incarnation rose, which restarts its hold timer. `members` is as
    // in Return. While the whole network is lossy, a rise does not extend a hold beyond
    // `base_hold`.
    void incarnation_rose(TimePoint now, BytesView name, bool tags_changed, std::size_t members);
    void suspected(BytesView name);
    // Starts a hold for a live member that refutes too often, and returns true. Returns false if it
    // is already held, or if so many members are affected that the network is the likely cause.
    // `latest_intent` is as in failed().
    bool hold_degraded(TimePoint now, BytesView name, LamportTime latest_intent,
                       std::size_t members);
    // Records a join intent from a member that has sent one before. The member starts a new run, so
    // its incarnation rises so far no longer count as refutations. Call before joined().
    void note_join_intent(TimePoint now, BytesView name);
    // Starts a hold for a live member that is in a crash loop, and returns true. Returns false if
    // it is not, or is already held. `latest_intent` is as in failed().
    bool hold_crash_loop(TimePoint now, BytesView name, LamportTime latest_intent);
    // Records that a join intent set the member's status time to `status_ltime`. Returns true if
    // that counts as a trusted restart and ends a hold.
    bool joined(TimePoint now, BytesView name, LamportTime status_ltime);

    // Ends the member's hold and discards its history. Returns true if it was held. A release can
    // overtake the member's alive message, so a failed member that returns within 30 s is not held.
    bool release(TimePoint now, BytesView name);

    // Discards the history of a member that left or was erased.
    void forget(BytesView name);

    // Records that the peer in a local join holds the member for another `remaining`. The member is
    // held if it appears within max_hold_time. `run_ltime` is the member's status time at the peer.
    // A restart has a greater one. REQUIRES: the member is not known to be alive locally.
    void import_hold(TimePoint now, BytesView name, Duration remaining, LamportTime run_ltime);

    // ---- time ----

    // Ends the holds that have expired and appends the members' names to `released`.
    void tick(TimePoint now, std::vector<Bytes>& released);
    TimePoint next_deadline() const { return releases_.empty() ? never : releases_.begin()->first; }
    // Frees records that are no longer relevant. Call periodically. The timing is not critical.
    void sweep(TimePoint now);

    // ---- accessors ----

    bool held(BytesView name) const;
    // Returns why the member is held, or nullopt if it is not.
    std::optional<HoldReason> reason(BytesView name) const;
    struct Hold {
        BytesView name;
        Duration remaining{};  // assuming that the timer is not restarted
    };
    // Returns all holds, sorted by name. The views are valid until the next non-const call.
    std::vector<Hold> list(TimePoint now) const;
    // Returns all holds in the form that is sent to a joining member.
    std::vector<HeldTime> export_holds(TimePoint now) const;
    // Returns when the member's hold expires, `never` while the member is suspected, or nullopt if
    // it is not held.
    std::optional<TimePoint> release_time(BytesView name) const;
    // Returns the remaining hold time if the timer is not restarted, or nullopt if the member is
    // not held.
    std::optional<Duration> remaining(TimePoint now, BytesView name) const;
    std::size_t record_count() const { return records_.size(); }
    // Asserts the invariants. For tests.
    void check() const;

private:
    struct Record {
        bool failed = false;              // failed and has not returned yet
        LamportTime run_ltime = 0;        // a greater status time indicates a restart
        std::vector<TimePoint> rises;     // recent incarnation rises, oldest first
        std::vector<TimePoint> restarts;  // recent restarts after a failure, oldest first
        RecentStarts starts;
        bool held = false;
        bool crash_loop = false;  // held for restarting too often
        bool degraded = false;    // held for refuting too often, not for failing
        bool healed = false;      // returned in a heal, so the hold time stays heal_hold
        TimePoint held_since;
        LossDetector::Entry loss_entry;
        TimePoint clean_since = never;  // start of the timer; `never` while suspected
        TimePoint release = never;
        Duration imported{};  // remaining time of a hold imported from a peer, or zero
        TimePoint imported_at;
        std::optional<TimePoint> released_at;  // a release that arrived while it was failed
    };
    using Records = std::map<Bytes, Record, std::less<>>;
    using Entry = Records::value_type;

    bool accept_restart(TimePoint now, Record& record, LamportTime status_ltime,
                        bool moved = false);
    static bool note_rise(TimePoint now, Record& record);
    void note_return(TimePoint now, BytesView name, std::size_t members);
    Duration hold_duration(TimePoint now, const Record& record) const;
    void start(TimePoint now, Entry& entry, Duration duration);
    void set_release(Entry& entry, TimePoint release);
    void end(Entry& entry);

    Duration base_hold_;
    Records records_;
    std::set<std::pair<TimePoint, BytesView>> releases_;  // views into the records' keys
    RecentReturns returns_;
    LossDetector loss_detector_;
    bool healed_ = false;
    std::size_t heal_size_ = std::numeric_limits<std::size_t>::max();  // as of the last return
};

}  // namespace muster::cluster
